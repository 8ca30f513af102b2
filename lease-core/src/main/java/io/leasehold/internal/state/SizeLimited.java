package io.leasehold.internal.state;

/** A state that knows the size limit of its store. */
public interface SizeLimited {

    /** The most bytes that all entries may have as JSON. */
    long sizeLimit();

    /** The limit of any state; {@link Long#MAX_VALUE} if it knows none. */
    static long of(Object state) {
        return state instanceof SizeLimited limited ? limited.sizeLimit() : Long.MAX_VALUE;
    }
}
