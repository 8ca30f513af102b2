package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.s3.S3Stores;
import io.leasehold.s3.SeaweedServer;
import io.leasehold.s3.VendorProxy;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.S3Client;

/** Partitions on a real SeaweedFS, for a user that may only list the bucket, and read and write below the prefix. */
@Tag("servers")
@Tag("full")
class S3PartitionsTest {
    private final S3Stores.Options options = new S3Stores.Options(
            SeaweedServer.BUCKET, S3Stores.Options.DEFAULT_PREFIX + UUID.randomUUID() + "/", SharedStore.TIMEOUT);

    @Test
    void instancesComeAndGo() {
        try (S3Client client = SeaweedServer.clientBuilder(
                                SeaweedServer.shared().port(), SeaweedServer.MINIMAL)
                        .build();
                Deployment deployment = new Deployment(() -> connect(client), 12)) {
            List<RunningInstance> instances = deployment.start(3);
            deployment.awaitBalance();

            deployment.stop(instances.get(0));
            deployment.awaitBalance();

            deployment.start(1);
            deployment.awaitBalance();
            await().untilAsserted(() -> assertThat(deployment.running())
                    .allMatch(instance -> instance.partitions().status().failure() == null));
        }
    }

    @Test
    void theQuirksOfOtherVendorsAreWorkedAround() throws Exception {
        try (VendorProxy proxy = new VendorProxy(SeaweedServer.shared().port());
                S3Client client = SeaweedServer.clientBuilder(proxy.port(), SeaweedServer.MINIMAL)
                        .build();
                Deployment deployment = new Deployment(() -> connect(client), 4)) {
            List<RunningInstance> instances = deployment.start(2);
            deployment.awaitBalance();
            instances.get(1).partitions().check();

            deployment.stop(instances.get(0));
            deployment.awaitBalance();
        }
    }

    private SharedStore.Client connect(S3Client client) {
        S3Stores stores = S3Stores.of(client, options);
        return name -> new Partitions.Stores(stores.lease(name), stores.state(name));
    }
}
