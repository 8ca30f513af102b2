package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseSettings;
import io.leasehold.file.LogCapture;
import io.leasehold.internal.partition.member.ConfiguredMemberStore;
import io.leasehold.s3.FakeS3;
import io.leasehold.s3.S3Stores;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** An error that keeps partitions from beginning fails the check, and the log names it. */
@Tag("slow")
class LastingErrorsTest {
    private final LeaseSettings settings = LeaseSettings.builder("feeds")
            .ttl(Duration.ofHours(1))
            .renewInterval(Duration.ofMillis(100))
            .build();

    @AutoClose
    private final FakeS3 server = new FakeS3();

    @AutoClose
    private final S3Client client = server.clientBuilder().build();

    private final S3Stores bucket = S3Stores.of(client, new S3Stores.Options(FakeS3.BUCKET, "", Duration.ofMinutes(1)));
    private final Partitions partitions = new Partitions(settings, 2, 1, this::stores, new Partitions.Handler() {});

    private Partitions.Stores stores(LeaseSettings member) {
        return new Partitions.Stores(bucket.lease(member.name()), bucket.state(member.name()));
    }

    @Test
    void aListingThatFailsFailsTheCheck() {
        server.refuse("LIST", 403, "AccessDenied");
        assertThatThrownBy(partitions::check)
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContainingAll("ListObjectsV2", "s3:ListBucket");
    }

    @Test
    void theCheckCoversTheLeasesBehindAGap() {
        client.putObject(request -> request.bucket(FakeS3.BUCKET).key("leases/feeds-3"), RequestBody.fromString("{"));
        assertThatThrownBy(partitions::check).hasMessageContainingAll("feeds-3", "damaged");
    }

    @Test
    void theLogNamesTheCauseThatFollowsAnother() {
        server.refuse("LIST", 503, "SlowDown");
        try (LogCapture log = new LogCapture(Partitions.class);
                Partitions running = partitions) {
            running.start();
            await().until(() -> running.status().failure() != null);
            server.refuse("LIST", 403, "AccessDenied");
            await().until(() -> String.valueOf(running.status().failure()).contains("s3:ListBucket"));
            assertThat(log.warnings()).anyMatch(line -> line.contains("s3:ListBucket"));
        }
    }

    @Test
    void credentialsThatAreRefreshedCostNoPartitionRecords() {
        try (ConfiguredMemberStore store = new ConfiguredMemberStore(settings, this::stores, lease -> {})) {
            server.refuse("", 400, "ExpiredToken");
            assertThat(store.offersRecords()).isFalse();
            server.heal();
            assertThat(store.offersRecords()).isTrue();
        }
    }

    @Test
    void recordsThatAloneAreForbiddenAreNotCheckedAgain() {
        try (ConfiguredMemberStore store = new ConfiguredMemberStore(settings, this::stores, lease -> {})) {
            server.refuse("PUT states/feeds-partition", 403, "AccessDenied");
            assertThat(store.offersRecords()).isFalse();
            server.heal();
            assertThat(store.offersRecords()).isFalse();
        }
    }

    @Test
    void recordsThatCannotBeCheckedAreLoggedOnce() {
        try (LogCapture log = new LogCapture(Partitions.class);
                ConfiguredMemberStore store = new ConfiguredMemberStore(settings, this::stores, lease -> {})) {
            server.refuse("PUT states/feeds-partition", 400, "InvalidArgument");
            assertThat(store.offersRecords()).isFalse();
            assertThat(store.offersRecords()).isFalse();
            assertThat(log.warnings()).singleElement().asString().contains("feeds-partition#0", "400");
        }
    }
}
