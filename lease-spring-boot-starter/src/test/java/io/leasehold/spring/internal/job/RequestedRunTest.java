package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static io.leasehold.spring.internal.job.NightlyJobs.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.NotHolderException;
import io.leasehold.internal.Workers;
import io.leasehold.spring.JobRun;
import io.leasehold.spring.JobRun.Outcome;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.NightlyJobs.BusyExecutor;
import io.leasehold.spring.internal.job.NightlyJobs.CaughtUpCron;
import io.leasehold.spring.internal.job.NightlyJobs.CaughtUpRate;
import io.leasehold.spring.internal.job.NightlyJobs.Cron;
import io.leasehold.spring.internal.job.NightlyJobs.Overlapping;
import io.leasehold.spring.internal.job.NightlyJobs.Queued;
import io.leasehold.spring.internal.work.LeaseJobs.Reply;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class RequestedRunTest {

    private final JobCluster cluster = new JobCluster();

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @MethodSource(NightlyJobs.ALL)
    void aFailedRunIsMadeUpOnceForItsScheduledTime(Class<?> job) {
        Instance leader = failUntil(cluster.lead("01 00:00", job), "01 05:00");
        Instance standby = cluster.standBy("01 00:00", job).runUntil("01 05:00");
        assertThat(leader.stored().toString())
                .contains("cause=java.lang.IllegalStateException")
                .doesNotContain("secret");

        assertThat(leader.lifecycle().runJob(NAME, at("01 05:00")))
                .isEqualTo(new JobRun(Outcome.STARTED, at("01 02:00")));
        leader.runUntil("01 05:01");

        assertThat(leader.job().lastRunFailed()).isFalse();
        assertThat(leader.job().overdue()).isZero();
        assertThat(leader.stored().toString()).doesNotContain("cause=");
        leader.stop();
        standby.awaitLeading();
        for (String repeated : List.of("01 05:00", "01 02:00")) {
            assertThat(standby.lifecycle().runJob(NAME, at(repeated)).outcome()).isEqualTo(Outcome.ALREADY_COMPLETED);
        }
        standby.runUntil("02 03:00");
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }

    @ParameterizedTest
    @MethodSource(NightlyJobs.ALL)
    @Tag("slow")
    void anExtraRunLeavesTheScheduleAloneWhetherItFailsOrNot(Class<?> job) {
        Instance leader = cluster.lead("01 00:00", job).runUntil("01 12:00");
        assertThat(leader.lifecycle().runJob(NAME).time()).isEqualTo(at("01 12:00"));
        leader.runUntil("01 13:00").rest().resume().runUntil("02 12:00");

        leader.lifecycle().runJob(NAME);
        failUntil(leader, "02 13:00");
        assertThat(leader.job().lastRunFailed()).isTrue();
        leader.rest().resume().runUntil("03 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 12:00"), at("02 02:00"), at("03 02:00"));
        assertThat(leader.job().missed()).isZero();
    }

    @ParameterizedTest
    @MethodSource(NightlyJobs.ALL)
    @Tag("slow")
    void aTimeDuringARequestedRunFollowsIt(Class<?> job) {
        Instance leader = cluster.lead("01 00:00", job).runUntil("01 01:59");
        leader.lifecycle().runJob(NAME);

        duringNextRun(leader, () -> {
            assertThat(leader.lifecycle().runJob(NAME).outcome()).isEqualTo(Outcome.ALREADY_RUNNING);
            leader.runUntil("01 02:01");
            assertThat(cluster.attempts()).hasSize(1);
        });
        leader.runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 01:59"), at("01 02:00"));
    }

    @ParameterizedTest
    @ValueSource(classes = {Cron.class, CaughtUpCron.class, CaughtUpRate.class, Overlapping.class})
    @Tag("slow")
    void aTimeThatWaitsForABusySchedulerRunsOnce(Class<?> job) {
        Instance leader = cluster.lead("01 00:00", job);
        leader.scheduler().clock().skipTo(at("01 02:01"));
        assertThat(leader.lifecycle().runJob(NAME).time()).isEqualTo(at("01 02:00"));

        duringNextRun(leader, () -> leader.runUntil("01 02:02"));
        leader.runUntil("01 03:00");

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"));
    }

    @Test
    @Tag("slow")
    void aRequestThatOvertakesTheScheduledCallReplacesIt() {
        Instance leader =
                cluster.lead("01 00:00", Queued.class, BusyExecutor.class).runUntil("01 02:01");
        BusyExecutor executor = leader.context().getBean(BusyExecutor.class);
        leader.lifecycle().runJob(NAME);
        leader.runUntil("01 02:02");

        executor.queue.remove(1).run();
        executor.runAll();

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"));
    }

    @Test
    @Tag("slow")
    void requestsDoNotPileUpAndOneThatTheTermDropsIsReported(CapturedOutput log) {
        Instance leader = cluster.lead("01 00:00", Cron.class);
        leader.lifecycle().runJob(NAME);
        leader.scheduler().clock().skipTo(at("01 00:01"));
        leader.lifecycle().runJob(NAME);
        leader.runUntil("01 00:02");

        leader.lifecycle().runJob(NAME);
        leader.rest().resume().runUntil("01 00:03");

        assertThat(cluster.runs()).containsExactly(at("01 00:01"));
        assertThat(log).containsOnlyOnce("before the requested run of the job job.run began");
    }

    @Test
    @Tag("slow")
    void aRunIsMadeUpAfterItsCatchUpHasPassedAndCanBeRequestedAgainIfItFails() {
        Instance leader = failUntil(cluster.lead("01 00:00", CaughtUpCron.class), "01 20:00");
        leader.lifecycle().runJob(NAME, at("01 20:00"));
        failUntil(leader, "01 20:01").lifecycle().runJob(NAME, at("01 20:00"));
        leader.runUntil("01 21:00");

        assertThat(cluster.attempts()).hasSize(3);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "none"})
    @Tag("slow")
    void anOperatorsClockMayBeAhead(String state) {
        cluster.set("lease.state.store=" + state);
        Instance leader = cluster.lead("01 01:59:50", Cron.class);
        leader.lifecycle().runJob(NAME, at("01 02:00:20"));
        leader.runUntil("01 01:59:55").lifecycle().runJob(NAME, at("01 02:00:20"));
        leader.runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 01:59:50"), at("01 02:00"));
    }

    @Test
    void aBadRequestIsRefusedWithItsReason() {
        Instance leader = cluster.lead("01 00:00", Cron.class);

        assertThatThrownBy(() -> leader.lifecycle().runJob("job"))
                .isInstanceOf(NoSuchElementException.class)
                .hasMessageContaining("[job.run]");
        for (Instant time : List.of(at("01 02:00"), Instant.MAX, Instant.MIN)) {
            assertThatThrownBy(() -> leader.lifecycle().runJob(NAME, time))
                    .isInstanceOf(IllegalArgumentException.class);
        }
        leader.rest();
        assertThatThrownBy(() -> leader.lifecycle().runJob(NAME)).isInstanceOf(NotHolderException.class);
    }

    @ParameterizedTest
    @MethodSource(NightlyJobs.ALL)
    @Tag("slow")
    void severalNightsAreMadeUpOldestFirstAfterAPauseAndADeployment(Class<?> job) {
        Instance old = failUntil(cluster.lead("01 00:00", job), "02 05:00");
        old.lifecycle().pause(NAME);
        old.stop();
        Instance leader = cluster.lead("02 06:00", job).runUntil("02 06:00");

        for (String night : List.of("01 02:00", "02 02:00")) {
            assertThat(request(leader, night)).isEqualTo(new Reply(new JobRun(Outcome.STARTED, at(night)), ""));
            leader.runUntil("02 06:00");
            assertThat(request(leader, night).run().outcome()).isEqualTo(Outcome.ALREADY_COMPLETED);
        }
        leader.lifecycle().resume(NAME);
        leader.runUntil("02 07:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }

    @ParameterizedTest
    @CsvSource({
        "02 05:00, 'times [2030-06-01T02:00:00Z], which'",
        "03 05:00, 'times [2030-06-01T02:00:00Z, 2030-06-02T02:00:00Z], which'",
        "12 05:00, '2030-06-10T02:00:00Z] and later ones'"
    })
    @Tag("slow")
    void theReplyNamesTheTimesThatItPassesOver(String now, String remark) {
        Instance leader = failUntil(cluster.lead("01 00:00", Cron.class), now);

        assertThat(request(leader, now).remark()).contains(remark);
    }

    @ParameterizedTest
    @MethodSource(NightlyJobs.ALL)
    @Tag("slow")
    void aFailedRunThatHasCommittedIsRepeatedOnlyOnRequest(Class<?> job) {
        cluster.inEachRun(() -> {
            throw new IOException("The mail server is down");
        });
        cluster.lead("01 00:00", job)
                .runUntil("01 03:00")
                .rest()
                .resume()
                .runUntil("01 04:00")
                .stop();
        Instance leader = cluster.lead("01 05:00", job).runUntil("01 05:00");
        assertThat(cluster.attempts()).hasSize(1);

        Reply reply = request(leader, "01 05:00");
        assertThat(reply.run()).isEqualTo(new JobRun(Outcome.STARTED, at("01 02:00")));
        assertThat(reply.remark()).contains("failed run for 2030-06-01T02:00:00Z had committed");
        leader.runUntil("01 05:10");
        for (String time : List.of("01 05:00", "01 01:00")) {
            assertThat(request(leader, time).run().outcome()).isEqualTo(Outcome.ALREADY_COMPLETED);
            assertThat(request(leader, time).remark()).contains("post the current time");
        }

        cluster.inEachRun(() -> {});
        request(leader, "01 05:10");
        leader.runUntil("01 05:20");
        assertThat(leader.job().lastRunFailed()).isFalse();
        assertThat(request(leader, "01 05:10").run().outcome()).isEqualTo(Outcome.ALREADY_COMPLETED);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 02:00"), at("01 02:00"));
        leader.runUntil("02 08:00");
        assertThat(cluster.runs()).filteredOn(at("02 00:00")::isBefore).hasSize(1);
    }

    @ParameterizedTest
    @MethodSource(NightlyJobs.ALL)
    @Tag("slow")
    void aTimeBeforeTheFailedOneIsRefused(Class<?> job) {
        Instance leader = failUntil(cluster.lead("01 00:00", job), "01 05:00");

        assertThatThrownBy(() -> request(leader, "01 01:00"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("no completed run for 2030-06-01T02:00:00Z");

        leader.runUntil("01 05:01");
        assertThat(cluster.runs()).isEmpty();
    }

    @Test
    @Tag("slow")
    void aScheduledTimeFromBeforeTheRecordIsAccepted() {
        Instance leader = failUntil(cluster.lead("02 00:00", Cron.class), "02 05:00");

        for (String night : List.of("01 02:00", "02 02:00")) {
            request(leader, night);
            leader.runUntil("02 05:00");
        }

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }

    @Test
    @Tag("slow")
    void aLaterScheduledTimeDoesNotRepeatAFailedRunThatHasCommitted() {
        cluster.inEachRun(() -> {
            throw new IOException("The mail server is down");
        });
        Instance leader = cluster.lead("02 05:00", Cron.class);

        for (String night : List.of("01 02:00", "02 02:00")) {
            request(leader, night);
            leader.runUntil("02 05:00");
        }

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }

    @Test
    @Tag("slow")
    void aRepeatThatHasRolledBackCanBeRequestedAgain() {
        cluster.inEachRun(() -> {
            throw new IOException("The mail server is down");
        });
        Instance leader = cluster.lead("01 00:00", Cron.class).runUntil("01 05:00");
        request(leader, "01 05:00");
        failUntil(leader, "01 05:10");

        assertThat(request(leader, "01 05:00").run()).isEqualTo(new JobRun(Outcome.STARTED, at("01 02:00")));
        leader.runUntil("01 05:20");

        assertThat(request(leader, "01 05:00").run().outcome()).isEqualTo(Outcome.ALREADY_COMPLETED);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 02:00"));
    }

    @Test
    @Tag("slow")
    void aTimeThatBecomesDueDuringARequestIsNoMistake() {
        Instance leader = cluster.lead("01 00:00", Cron.class);
        leader.scheduler().clock().skipTo(at("01 02:00:10"));

        assertThat(request(leader, "01 01:59:55").run().outcome()).isEqualTo(Outcome.STARTED);
    }

    private static Reply request(Instance leader, String time) {
        return ManagedLease.ACCESSOR.get(leader.lifecycle()).operations().run(NAME, at(time));
    }

    private Instance failUntil(Instance leader, String time) {
        cluster.inEachRun(() -> {
            throw new IllegalStateException("secret");
        });
        leader.runUntil(time);
        cluster.inEachRun(() -> {});
        return leader;
    }

    private void duringNextRun(Instance leader, Runnable action) {
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            CompletableFuture.runAsync(action, Workers.SHARED).join();
        });
        assertThat(leader.scheduler().dispatchNext(Runnable::run)).isTrue();
        assertThat(leader.scheduler().failures()).isEmpty();
    }
}
