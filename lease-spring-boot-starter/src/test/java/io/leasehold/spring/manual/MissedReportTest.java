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
}
