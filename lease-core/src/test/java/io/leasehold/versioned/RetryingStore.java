package io.leasehold.versioned;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** A back end whose client can lose a response, retry, and report a conflict with its own first attempt. */
final class RetryingStore extends MapStore {
    private @Nullable Callable<?> beforeRetry;

    /** @param meanwhile runs between the two attempts */
    void reportNextWriteAsConflict(Callable<?> meanwhile) {
        beforeRetry = meanwhile;
    }

    @Override
    public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion) throws Exception {
        Callable<?> meanwhile = beforeRetry;
        beforeRetry = null;
        if (meanwhile != null) {
            super.write(key, bytes, expectedVersion);
            meanwhile.call();
        }
        return super.write(key, bytes, expectedVersion);
    }
}
