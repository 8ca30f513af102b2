package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.CatchUpJobTest.Nightly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import io.leasehold.spring.internal.wiring.LeaderOnlyPostProcessor;
import io.leasehold.spring.support.ManualScheduler;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronTrigger;

/** Schedules that are switched off with the cron expression {@code -}. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class DisabledJobTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class Regular {
        private final Work work;

        Regular(Work work) {
            this.work = work;
        }

        @LeaderOnly
        @Scheduled(cron = "${cron:0 0 2 * * *}")
        public void run() throws Exception {
            work.run();
        }
    }

    static class ThreeTimes {
        private final Work work;

        ThreeTimes(Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "${cron:0 0 2 * * *}")
        @Scheduled(cron = "0 0 3 * * *")
        @Scheduled(cron = "0 0 4 * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Nightly.class, Regular.class})
    void aTimeThatWasSwitchedOffIsNeitherCaughtUpNorMissed(Class<?> job, CapturedOutput log) {
        cluster.lead("01 01:00", job).runUntil("01 02:00").stop();
        cluster.set("cron=-");
        Instance off = cluster.lead("02 01:00", job).runUntil("02 03:00");
        assertThat(off.jobs()).isEmpty();
        off.stop();
        cluster.set("cron=0 0 2 * * *");

        Instance on = cluster.lead("02 03:00", job).runUntil("02 04:00");

        assertThat(on.job().missed()).isZero();
        assertThat(on.job().overdue()).isZero();
        on.runUntil("03 02:00");
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("03 02:00"));
        assertThat(log).doesNotContain("another schedule");
    }

    @Test
    void aStandbyThatIsSwitchedOffChangesNothing() {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        cluster.set("cron=-");
        cluster.standBy("01 01:00", Nightly.class).stop();
        leader.stop();
        cluster.set("cron=0 0 2 * * *");

        cluster.lead("01 03:00", Nightly.class).runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void theOtherSchedulesOfTheMethodKeepTheirNamesAndRecords() {
        cluster.lead("01 01:00", ThreeTimes.class).runUntil("01 02:30").stop();
        cluster.set("cron=-");
        Instance off = cluster.lead("01 03:30", ThreeTimes.class).runUntil("02 03:30");
        assertThat(off.jobs()).extracting(JobStatus::name).containsExactly("job.run#2", "job.run#3");
        off.stop();
        cluster.set("cron=0 0 2 * * *");

        cluster.lead("02 05:00", ThreeTimes.class).runUntil("02 06:00");

        assertThat(cluster.runs())
                .containsExactly(at("01 02:00"), at("01 03:00"), at("01 04:00"), at("02 03:00"), at("02 04:00"));
    }

    /** Preview 3 gave no number to a schedule that was switched off. */
    @Test
    void aScheduleFindsItsRecordUnderItsFormerName() {
        Instance first = cluster.lead("01 01:00", ThreeTimes.class);
        ((TransactionalState) first.lease().current().orElseThrow().state())
                .commitAlone(
                        Map.of(
                                "@leasehold/job/job.run", completed(3),
                                "@leasehold/job/job.run#2", completed(4)),
                        Set.of());
        first.stop();
        cluster.set("cron=-");

        cluster.lead("01 05:00", ThreeTimes.class).runUntil("02 03:00").stop();
        cluster.lead("02 05:00", ThreeTimes.class).runUntil("02 05:00");

        assertThat(cluster.runs()).containsExactly(at("02 03:00"), at("02 04:00"));
    }

    private static String completed(int hour) {
        String schedule = new Schedule.Cron(new CronTrigger("0 0 " + hour + " * * *"), ZoneOffset.UTC).id();
        String time = " 0" + hour + ":00";
        return new JobRecord(schedule, at("01" + time), at("02" + time), at("01" + time), at("01" + time), false)
                .format();
    }

    static class Mixed {
        @LeaderOnly
        @Scheduled(fixedRateString = "1h")
        @Scheduled(cron = "${cron:0 0 2 * * *}")
        @Scheduled(cron = "0 0 3 * * *")
        public void run() {}
    }

    @Configuration(proxyBeanMethods = false)
    static class MoreBeans {
        @Bean
        Mixed second() {
            return new Mixed();
        }

        @Bean
        @Lazy
        Mixed late() {
            return new Mixed();
        }
    }

    private List<String> schedules() {
        Instance leader = cluster.lead("01 01:00", Mixed.class, MoreBeans.class);
        assertThat(leader.context().getBean("late")).isNotNull();
        List<JobStatus> jobs = leader.jobs();
        leader.stop();
        return jobs.stream().map(job -> job.name() + " " + job.schedule()).toList();
    }

    @Test
    void theSchedulesOfOtherKindsAndOtherBeansKeepTheirNames() {
        List<String> others = schedules().stream()
                .filter(schedule -> !schedule.endsWith("0 0 2 * * *"))
                .toList();
        cluster.set("cron=-");

        assertThat(schedules()).hasSize(6).isEqualTo(others);
    }

    @Test
    void aChildContextCanSwitchItsJobOffAndOnWithinOneTerm() {
        Instance parent = cluster.lead("01 01:00", Object.class);
        for (String day : List.of("01", "02", "03")) {
            try (AnnotationConfigApplicationContext child = new AnnotationConfigApplicationContext()) {
                ManualScheduler scheduler = new ManualScheduler(at(day + " 03:00"));
                child.setParent(parent.context());
                TestPropertyValues.of(day.equals("02") ? "cron=-" : "cron=0 0 2 * * *")
                        .applyTo(child);
                child.registerBean(ManualScheduler.class, () -> scheduler);
                child.registerBean("nightly", Nightly.class);
                child.register(LeaderOnlyPostProcessor.class, JobCluster.Scheduling.class);
                child.refresh();
                scheduler.runDue();
            }
        }

        assertThat(cluster.runs()).isEmpty();
        assertThat(parent.stored()).containsOnlyKeys("@leasehold/job/nightly.run");
    }
}
