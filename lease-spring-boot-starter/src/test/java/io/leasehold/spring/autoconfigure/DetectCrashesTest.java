package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.partition.Partitions;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore.CrashDetector;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** An instance that doesn't name its process in the lease can't be declared dead by any release. */
class DetectCrashesTest {
    @TempDir
    Path directory;

    private static final class Detector implements CrashDetector {
        @Override
        public String process() {
            return "test:1";
        }

        @Override
        public boolean hasEnded(String process, boolean overdue) {
            return false;
        }
    }

    private void assertRecordsContain(String text, String... properties) {
        new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues(
                        "lease.file.path=" + directory,
                        "lease.ttl=1h",
                        "lease.leases.orders.start-attempts=1",
                        "lease.leases.feeds.partitions=2")
                .withPropertyValues(properties)
                .withBean(CrashDetector.class, Detector::new)
                .withBean(Partitions.Handler.class, () -> new Partitions.Handler() {})
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    for (String lease : new String[] {"orders", "feeds-0"}) {
                        Path term = directory.resolve(lease).resolve("term-1.json");
                        await().until(() -> Files.exists(term));
                        assertThat(term).content().contains(text);
                    }
                });
    }

    @Test
    void leasesAndPartitionsNameTheProcessByDefault() {
        assertRecordsContain("test:1");
    }

    @Test
    void withoutCrashDetectionTheyNameNoProcess() {
        assertRecordsContain("\"process\":\"\"", "lease.detect-crashes=false");
    }
}
