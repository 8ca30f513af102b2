package io.leasehold.spring.manual;

import org.jspecify.annotations.NullMarked;

@NullMarked
interface OrderParser {
    /** Throws {@link IllegalArgumentException} if the payload isn't a valid order. */
    Order parse(byte[] payload);
}
