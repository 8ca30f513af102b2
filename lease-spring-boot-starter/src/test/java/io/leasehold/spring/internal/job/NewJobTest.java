package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.internal.job.CatchUpJobTest.Nightly;
import io.leasehold.spring.internal.job.CatchUpJobTest.Renamed;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A release adds a job for 02:00, and is a standby while the previous release leads. */
@NullMarked
@Tag("slow")
class NewJobTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class NoJob {}

    private Instance deploy(Class<?> before, String start, String takeover, Class<?>... after) {
        Instance old = cluster.lead("01 01:00", before);
        Instance next = cluster.standBy(start, after).runUntil(takeover);
        old.runUntil(takeover).stop();
        return next.awaitLeading().runUntil("01 12:00");
    }

    @Test
    void aFirstTimeThatPassesOnTheStandbyIsCaughtUp() {
        Instance next = deploy(NoJob.class, "01 01:55", "01 02:05", Nightly.class);

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(next.job().missed()).isZero();
    }

    @Test
    void anotherJobWithTheSameScheduleDoesNotPreventThat() {
        deploy(Nightly.class, "01 01:55", "01 02:05", Nightly.class, Renamed.class);

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 02:00"));
    }

    @ParameterizedTest
    @ValueSource(classes = {Nightly.class, RegularJobTest.Nightly.class})
    void aFirstTimeThatCannotBeCaughtUpIsReported(Class<?> type) {
        Instance next = deploy(NoJob.class, "01 01:55", "01 09:00", type);

        assertThat(cluster.runs()).isEmpty();
        assertThat(next.job().missed()).isOne();
    }

    @ParameterizedTest
    @ValueSource(classes = {Nightly.class, RegularJobTest.Nightly.class})
    void aTimeBeforeTheStartDoesNotCount(Class<?> type) {
        Instance next = deploy(NoJob.class, "01 02:01", "01 02:05", type);

        assertThat(cluster.runs()).isEmpty();
        assertThat(next.job().missed()).isZero();
    }

    @Test
    void aTimeThatHasRunUnderTheFormerNameIsReportedInsteadOfRepeated() {
        Instance next = deploy(Nightly.class, "01 01:55", "01 02:05", Renamed.class);

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(next.job().missed()).isOne();
    }

    @Test
    void aDamagedRecordRepeatsNoTime() {
        Instance old = cluster.lead("01 01:00", Nightly.class).runUntil("01 02:05");
        Instance next = cluster.standBy("01 01:55", Nightly.class).runUntil("01 02:05");
        ((TransactionalState) old.lease().current().orElseThrow().state())
                .commitAlone(Map.of(RecordEntry.keyOf("job.run"), "damaged"), Set.of());
        old.stop();

        next.awaitLeading().runUntil("01 12:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }
}
