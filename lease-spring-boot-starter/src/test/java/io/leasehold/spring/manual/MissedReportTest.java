package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.internal.job.JobCluster;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The example of {@code catchUp}. */
class MissedReportTest {
    static class Sender implements ReportSender {
        private final List<LocalDate> days = new ArrayList<>();

        @Override
        public void send(LocalDate day) {
            days.add(day);
        }
    }

    @Test
    void aReportThatIsSentAfterMidnightIsThatOfItsScheduledDay() {
        try (JobCluster cluster = new JobCluster()) {
            cluster.lead("01 21:00", DailyReport.class, Sender.class).stop();

            JobCluster.Instance next =
                    cluster.lead("02 01:00", DailyReport.class, Sender.class).runUntil("02 02:00");

            assertThat(next.context().getBean(Sender.class).days).containsExactly(LocalDate.of(2030, 6, 1));
        }
    }

    record Table(JobCluster.Work work) implements ReportSender {
        @Override
        public void send(LocalDate day) {
            try {
                work.run();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }
    }

    @Test
    void aReportThatATakeoverCutsOffIsStoredOnce() {
        try (JobCluster cluster = new JobCluster()) {
            cluster.killInRun(cluster.lead("01 21:00", DailyReport.class, Table.class), "01 22:00");

            cluster.lead("02 01:00", DailyReport.class, Table.class).runUntil("02 02:00");

            assertThat(cluster.attempts()).hasSize(2);
            assertThat(cluster.runs()).containsExactly(JobCluster.at("01 22:00"));
        }
    }
}
