package io.leasehold.s3;

import io.leasehold.versioned.VersionedStore;
import io.leasehold.versioned.VersionedStoreContract;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Tag;

/** The store contracts on a real SeaweedFS. Each test has its own prefix. */
@Tag("servers")
class S3ContractsTest extends VersionedStoreContract {
    private final SeaweedServer server = SeaweedServer.shared();
    private final S3Stores.Options options =
            new S3Stores.Options(SeaweedServer.BUCKET, UUID.randomUUID() + "/", Duration.ofMinutes(1));

    /** Shared by the handles of a test, so that the probe runs once. */
    private final S3Bucket bucket = new S3Bucket(server.client(), options);

    @Override
    protected VersionedStore newStore() {
        return bucket;
    }

    @Override
    protected void delete(String key) {
        server.client().deleteObject(request -> request.bucket(options.bucket()).key(options.prefix() + key));
    }

    /** SeaweedFS delays each loser of a race by about a second. */
    @Override
    protected int raceRounds() {
        return 4;
    }
}
