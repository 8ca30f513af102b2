package io.leasehold.s3;

import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.versioned.VersionedValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a server enforces the conditions of writes. A verdict is final, and a probe without one runs again. Thread-safe.
 *
 * <p>All instances share a fixed set of spare objects and never delete them, so they need no permission to delete. No step depends
 * on which instance wrote such an object last.
 */
final class ConditionProbe {
    /** Some servers delay concurrent writes of one object by seconds, so instances that start together spread out. */
    static final int SPARES = 16;

    private static final String WRONG_ETAG = "\"" + "0".repeat(32) + "\"";
    private static final int REPLACE_ATTEMPTS = 3;

    private final S3Requests requests;
    private final Duration timeout;
    private final String spare = "probes/" + ThreadLocalRandom.current().nextInt(SPARES);
    private final Lock running = new ReentrantLock();
    private volatile boolean passed;
    private volatile @Nullable String defect;

    ConditionProbe(S3Requests requests, Duration timeout) {
        this.requests = requests;
        this.timeout = timeout;
    }

    /** Runs the probe unless it has a verdict. Returns only if the server has passed. */
    void requirePassed() throws IOException, InterruptedException {
        if (!passed && defect == null) {
            runOnce();
        }
        String found = defect;
        if (found != null) {
            throw refusal(found);
        }
    }

    /** Checks the permission with a write whose condition is never true. Only for a server that has passed. */
    void requireWritable(String key) throws IOException, InterruptedException {
        if (accepts(key, WRONG_ETAG)) {
            String found = "it wrote " + requests.location(key) + " although If-Match named another ETag";
            defect = found;
            throw refusal(found);
        }
    }

    private void runOnce() throws IOException, InterruptedException {
        if (!running.tryLock(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
            throw new IOException("the probe of the server's conditional writes is still running");
        }
        try {
            if (!passed && defect == null) {
                defect = findDefect();
                passed = defect == null;
            }
        } finally {
            running.unlock();
        }
    }

    private @Nullable String findDefect() throws IOException, InterruptedException {
        String missing = "probes/missing-" + UUID.randomUUID();
        // A read comes first, because some servers create a missing bucket on a write. It also needs s3:ListBucket.
        if (requests.get(missing) != null) {
            return "it returned an object that nobody wrote";
        }
        boolean created = accepts(spare, null);
        if (created && accepts(spare, null)) {
            return "it replaced an object in spite of If-None-Match";
        }
        String etag = spareEtag();
        if (accepts(spare, WRONG_ETAG)) {
            return "it replaced an object although If-Match named another ETag";
        }
        if (accepts(missing, etag)) {
            return "it created the missing object " + requests.location(missing) + " in spite of If-Match";
        }
        requireReplaceable(etag);
        return null;
    }

    /** A server that refuses every write would pass the other steps. This is no verdict, because a 409 can cause it too. */
    private void requireReplaceable(String etag) throws IOException, InterruptedException {
        for (int attempt = 0; attempt < REPLACE_ATTEMPTS; attempt++) {
            if (accepts(spare, etag) || !spareEtag().equals(etag)) {
                return;
            }
        }
        throw new IOException("the server refuses to replace " + requests.location(spare)
                + " although If-Match names its ETag. If this persists, the server can't hold a lease");
    }

    private String spareEtag() throws IOException, InterruptedException {
        VersionedValue value = requests.get(spare);
        if (value == null) {
            throw new IOException("the probe's object " + requests.location(spare) + " is missing after its write");
        }
        return value.version();
    }

    /** The contents are unique, so that each stored write changes the ETag. */
    private boolean accepts(String key, @Nullable String etag) throws IOException, InterruptedException {
        String contents = "Leasehold tests conditional writes with this object. " + UUID.randomUUID() + "\n";
        return requests.put(key, contents.getBytes(StandardCharsets.UTF_8), etag) != null;
    }

    private LeaseConfigurationException refusal(String found) {
        return new LeaseConfigurationException(
                "The server of " + requests.location("") + " ignores the conditions of writes: " + found
                        + ". Two instances could lead, so this instance writes no lease or state there.",
                "Use a server that enforces If-Match and If-None-Match on PutObject, or another store. Then restart.");
    }
}
