package io.leasehold.spring.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No property, meter, tag, route or auto-configuration of a release disappears. */
class PublicNamesTest {
    @TempDir
    static Path directory;

    private static Set<String> released = Set.of();
    private static Set<String> current = Set.of();

    @BeforeAll
    static void collect() throws Exception {
        released = PublicNames.of(Build.of(Release.FORMAT_2), directory);
        current = PublicNames.of(Build.current(), directory);
    }

    @Test
    void theNamesOfTheLastReleaseRemain() {
        assertThat(missing(released, current)).isEmpty();
    }

    @Test
    void theNamesOfTheFirstReleaseRemainExceptForTwoAutoConfigurations() throws Exception {
        assertThat(missing(PublicNames.of(Build.of(Release.FORMAT_1), directory), current))
                .containsExactly(
                        "auto-configuration io.leasehold.spring.autoconfigure.LeaseRedisAutoConfiguration",
                        "auto-configuration io.leasehold.spring.autoconfigure.observation.LeaseTimersAutoConfiguration");
    }

    @Test
    void aRemovalOfEachKindIsDetected() throws Exception {
        Build broken = Build.current()
                .renaming(
                        "lease.weight",
                        "maxClockSkew",
                        "lease.partitions.free",
                        "reason",
                        "leasestate",
                        "leaseLeader",
                        "LeaseSqsAutoConfiguration");

        assertThat(missing(released, PublicNames.of(broken, directory)))
                .contains(
                        "property lease.weight",
                        "property lease.leases.*.maxClockSkew",
                        "meter lease.partitions.free GAUGE [name=outbox] -",
                        "meter lease.transitions COUNTER [name=orders, reason=acquired] -",
                        "route POST leasestate/*",
                        "route GET health/leaseLeader",
                        "auto-configuration io.leasehold.spring.sqs.LeaseSqsAutoConfiguration");
    }

    private static List<String> missing(Set<String> before, Set<String> after) {
        return before.stream().filter(name -> !after.contains(name)).toList();
    }
}
