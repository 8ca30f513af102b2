package io.leasehold.s3;

import io.leasehold.internal.Hazard;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.versioned.VersionedStateStore;
import io.leasehold.versioned.VersionedStore;
import io.leasehold.versioned.VersionedValue;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Objects as versioned values, with the ETag as the version. No write is sent before the server has passed the probe.
 */
final class S3Bucket implements VersionedStore, Hazard.Source {
    private final TimeLimit limit;
    private final S3Requests requests;
    private final ConditionProbe probe;

    S3Bucket(S3Client client, S3Stores.Options options) {
        this.limit = new TimeLimit(options.timeout());
        this.requests = new S3Requests(client, options, limit);
        this.probe = new ConditionProbe(requests, options.timeout());
    }

    @Override
    public @Nullable VersionedValue read(String key) throws IOException, InterruptedException {
        return requests.get(key);
    }

    @Override
    public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion)
            throws IOException, InterruptedException {
        Hazard hazard = probe.hazard().orElse(null);
        // A single instance writes no lease, and may still open the state to export it.
        if (hazard != null && key.startsWith("leases/")) {
            throw hazard.refusal();
        }
        return requests.put(key, bytes, expectedVersion == null ? null : probe.ifMatch(expectedVersion));
    }

    @Override
    public void check(String key) throws IOException, InterruptedException {
        try {
            probe.requirePassed();
            probe.requireWritable(key);
        } catch (TimeLimit.Exceeded e) {
            throw limit.awaitCause(e);
        }
    }

    @Override
    public List<Hazard> hazards() throws LeaseStoreException {
        try {
            return probe.hazard().stream().toList();
        } catch (IOException e) {
            throw new LeaseStoreException("The server of " + location("") + " can't be checked", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LeaseStoreException("The check of " + location("") + " was interrupted", e);
        }
    }

    @Override
    public ConditionalStateStore state(String name) {
        return new State(name);
    }

    private final class State extends VersionedStateStore implements Hazard.Source {
        State(String name) {
            super(S3Bucket.this, name);
        }

        @Override
        public List<Hazard> hazards() throws LeaseStoreException {
            return S3Bucket.this.hazards();
        }
    }

    @Override
    public Optional<List<String>> list(String prefix) throws IOException, InterruptedException {
        return Optional.of(requests.list(prefix));
    }

    @Override
    public long sizeLimit() {
        return S3Requests.SIZE_LIMIT;
    }

    @Override
    public String location(String key) {
        return requests.location(key);
    }
}
