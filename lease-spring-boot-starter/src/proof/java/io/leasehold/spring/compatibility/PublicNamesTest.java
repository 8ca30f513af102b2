package io.leasehold.spring.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** No property, meter, tag, route or auto-configuration of a release disappears. */
class PublicNamesTest {
    @TempDir
    static Path directory;

    private static final Map<Release, Set<String>> RELEASED = new EnumMap<>(Release.class);
    private static Set<String> current = Set.of();

    @BeforeAll
    static void collect() throws Exception {
        current = PublicNames.of(Build.current(), directory);
    }

    static Stream<Release> releases() {
        return Release.FORMAT_2.andLaterInThisRun();
    }

    @ParameterizedTest
    @MethodSource("releases")
    void theNamesOfAReleaseRemain(Release release) throws Exception {
        assertThat(missing(namesOf(release), current)).isEmpty();
    }

    @Test
    @Tag("full")
    void theNamesOfTheFirstReleaseRemainExceptForTwoAutoConfigurations() throws Exception {
        assertThat(missing(namesOf(Release.FORMAT_1), current))
                .containsExactly(
                        "auto-configuration io.leasehold.spring.autoconfigure.LeaseRedisAutoConfiguration",
                        "auto-configuration io.leasehold.spring.autoconfigure.observation.LeaseTimersAutoConfiguration");
    }

    @Test
    @Tag("full")
    void aRemovalOfEachKindIsDetected() throws Exception {
        Build broken = Build.current()
                .renaming(
                        "lease.weight",
                        "maxClockSkew",
                        "lease.partitions.free",
                        "lease.s3.bucket",
                        "lease.job.overdue",
                        "lease.stream.silence",
                        "lease.partitions.problem",
                        "reason",
                        "leasestate",
                        "leaseLeader",
                        "LeaseSqsAutoConfiguration");

        assertThat(missing(namesOf(Release.RECORDS), PublicNames.of(broken, directory)))
                .contains(
                        "property lease.weight",
                        "property lease.leases.*.maxClockSkew",
                        "meter lease.partitions.free GAUGE [name=outbox] -",
                        "meter lease.transitions COUNTER [name=orders, reason=acquired] -",
                        "property lease.s3.bucket",
                        "meter lease.job.overdue GAUGE [name=orders, task=reports.cron] seconds",
                        "meter lease.stream.silence GAUGE [name=orders, stream=feed] seconds",
                        "meter lease.partitions.problem GAUGE [kind=begin_fails, name=outbox, partition=0] -",
                        "route POST leasestate/*",
                        "route GET health/leaseLeader",
                        "auto-configuration io.leasehold.spring.sqs.LeaseSqsAutoConfiguration");
    }

    @Test
    @Tag("full")
    void theMetersOfRunningWorkAreCompared() throws Exception {
        assertThat(String.join("\n", namesOf(Release.TYPED_CHECKPOINTS)))
                .contains("meter lease.stream.event TIMER", "meter lease.calls.hanging ", "meter lease.job.running ");
        assertThat(String.join("\n", namesOf(Release.PAUSES)))
                .contains("meter lease.paused ", "meter lease.messages.handled ", "meter lease.messages.failed ");
    }

    private static Set<String> namesOf(Release release) throws Exception {
        Set<String> names = RELEASED.get(release);
        if (names == null) {
            names = PublicNames.of(Build.of(release), directory);
            RELEASED.put(release, names);
        }
        return names;
    }

    private static List<String> missing(Set<String> before, Set<String> after) {
        return before.stream().filter(name -> !after.contains(name)).toList();
    }
}
