package io.leasehold.spring.compatibility;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.upgrade.FileStorage;
import io.leasehold.upgrade.Fixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.util.ReflectionTestUtils;

/** This build continues from all recorded job records and stream positions, and the release continues from this build's.
 * The recording ends at 02:10 on the first day. */
class JobRecordsTest {
    static final String FIXTURE = "jobs";

    @TempDir
    Path directory;

    /** The commits of all previews and releases that have recorded this fixture. */
    static Stream<String> recorded() throws IOException {
        return JobFixtureRecorder.commitsWith(FIXTURE);
    }

    /** Only a clock that is behind could repeat the job without {@code catchUp}. */
    @ParameterizedTest
    @MethodSource("recorded")
    void aCompletedRunIsNotRepeatedButAFailedOneIs(String commit) throws Exception {
        loadFixture(commit);

        assertThat(lead(Build.current(), directory, "01 01:59", "01 05:00"))
                .containsExactly("event 2", "failing " + at("01 02:00"));
    }

    @ParameterizedTest
    @MethodSource("recorded")
    void aMissedRunIsCaughtUp(String commit) throws Exception {
        loadFixture(commit);

        assertThat(lead(Build.current(), directory, "02 05:00", "02 05:10"))
                .containsExactlyInAnyOrderElementsOf(caughtUp("event 2", "02 02:00"));
    }

    @Test
    void theReleaseContinuesAfterThisBuild() throws Exception {
        loadFixture(Release.commit());
        assertThat(lead(Build.current(), directory, "02 01:00", "02 02:10")).hasSize(5);

        assertThat(lead(Build.release(), directory, "02 01:59", "02 05:00"))
                .containsExactly("event 3", "failing " + at("02 02:00"));
        assertThat(lead(Build.release(), directory, "03 05:00", "03 05:10"))
                .containsExactlyInAnyOrderElementsOf(caughtUp("event 4", "03 02:00"));
    }

    @Test
    @Tag("full")
    void theReleaseDoesNotCatchUpATimeThatThisBuildHadSwitchedOff() throws Exception {
        loadFixture(Release.commit());
        lead(Build.current(), directory, "02 01:00", "02 02:10", "-");

        assertThat(lead(Build.release(), directory, "02 03:00", "03 02:00"))
                .filteredOn(run -> run.startsWith("cron"))
                .containsExactly("cron " + at("03 02:00"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theHandOverOfAnUpgradeOrARollbackPassesItsTimeOn(boolean upgrade) throws Exception {
        lead(upgrade ? Build.release() : Build.current(), directory, "01 00:00", "01 01:59");

        assertThat(lead(upgrade ? Build.current() : Build.release(), directory, "01 02:01", "01 02:10"))
                .containsOnlyOnce("withoutCatchUp " + at("01 02:00"));
    }

    /** The release writes nothing before a run, so a stop long before it leaves the same state as a crash during it. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTimeThatTheReleaseMayHaveBegunDoesNotRunLate(boolean releaseHasLed) throws Exception {
        lead(Build.current(), directory, "01 00:00", "01 00:10");
        if (releaseHasLed) {
            lead(Build.release(), directory, "01 00:10", "01 00:20");
        }

        assertThat(lead(Build.current(), directory, "01 02:01", "01 02:10"))
                .filteredOn(run -> run.startsWith("withoutCatchUp"))
                .hasSize(releaseHasLed ? 0 : 1);
    }

    private static List<String> caughtUp(String event, String time) {
        return List.of(event, "cron " + at(time), "rate " + at(time), "failing " + at(time));
    }

    private void loadFixture(String commit) throws Exception {
        new FileStorage(leases(directory)).load(Fixture.read(commit, FIXTURE));
    }

    static Path leases(Path directory) {
        return directory.resolve("leases");
    }

    /** Runs {@link OrderApplication#lead} on a build. */
    static List<String> lead(Build build, Path directory, String from, String until) throws Exception {
        return lead(build, directory, from, until, "0 0 2 * * *");
    }

    private static List<String> lead(Build build, Path directory, String from, String until, String cron)
            throws Exception {
        ManualScheduler scheduler = new ManualScheduler(at(from));
        Runnable passTime = () -> scheduler.runUntil(at(until));
        return build.withApplication()
                .call(
                        directory,
                        loader -> requireNonNull(ReflectionTestUtils.<List<String>>invokeMethod(
                                loader.loadClass(OrderApplication.class.getName()),
                                "lead",
                                leases(directory),
                                scheduler,
                                passTime,
                                cron)));
    }
}
