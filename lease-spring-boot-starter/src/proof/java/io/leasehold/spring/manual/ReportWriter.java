package io.leasehold.spring.manual;

import org.jspecify.annotations.NullMarked;

@NullMarked
interface ReportWriter {
    /** Returns the new checkpoint. */
    long writeAfter(long last);
}
