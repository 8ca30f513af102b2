package io.leasehold.s3;

import static org.awaitility.Awaitility.await;

import io.leasehold.NetworkFaultsContract;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import software.amazon.awssdk.services.s3.S3Client;

/** The client has the SDK's default retries and no timeouts of its own. */
@Tag("servers")
@Tag("full")
class S3NetworkFaultsTest extends NetworkFaultsContract {
    private final String name = "test-" + UUID.randomUUID();

    @Override
    protected String name() {
        return name;
    }

    @Override
    protected int serverPort() {
        return SeaweedServer.shared().port();
    }

    @Override
    protected boolean tellsOfHandOvers() {
        return false;
    }

    @Override
    protected Handle newHandle(int port, Duration timeout) {
        S3Client client = SeaweedServer.clientBuilder(port, SeaweedServer.ADMIN).build();
        S3Stores stores = S3Stores.of(client, new S3Stores.Options(SeaweedServer.BUCKET, "faults/", timeout));
        // The faults are meant for the lease's requests, so the probe has to be over.
        await().pollDelay(Duration.ZERO).ignoreExceptions().untilAsserted(stores.lease(name)::check);
        return new Handle(stores.lease(name), stores.state(name), client);
    }
}
