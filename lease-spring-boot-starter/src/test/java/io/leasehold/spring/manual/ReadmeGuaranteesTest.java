package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus;
import io.leasehold.NotHolderException;
import io.leasehold.spring.manual.ExampleInstance.Example;
import io.leasehold.spring.manual.ExampleInstance.OtherWork;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateFenceException;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/**
 * The README's guarantees in their order, and then the rules for failing and hanging work. Each runs on both examples:
 * the listener on files, and the job on H2.
 */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class ReadmeGuaranteesTest {

    private static final Duration RENEW_INTERVAL = Duration.ofSeconds(5);

    private final Path directory;

    ReadmeGuaranteesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @EnumSource
    void aLeaderWhoseStoreHangsStopsBeforeTheStandbyBegins(Example example) {
        ExampleInstance.runPair(example, directory, (leader, standby) -> {
            assertThat(leader.work()).isTrue();
            leader.hangStore();

            for (int i = 0; i < 5; i++) {
                leader.clock.advance(RENEW_INTERVAL);
                standby.advance(RENEW_INTERVAL);
                assertThat(standby.lease().isHeld()).isFalse();
                assertThat(standby.work()).isFalse();
            }
            await().until(() -> !leader.work());
            leader.clock.advance(RENEW_INTERVAL);
            assertThat(leader.lease().isHeld()).isFalse();

            standby.takeOver();
            assertThat(standby.work()).isTrue();
            assertThat(leader.work()).isFalse();
        });
    }

    @ParameterizedTest
    @EnumSource
    void eachTermHasAHigherEpoch(Example example) {
        ExampleInstance.runPair(example, directory, (leader, standby) -> {
            assertThat(leader.lease().requireEpoch()).isEqualTo(1);

            leader.lease().stepDown();
            await().until(() -> !leader.lease().isHeld());
            standby.takeOver();
            assertThat(standby.lease().requireEpoch()).as("after a hand-over").isEqualTo(2);

            leader.takeOver();
            assertThat(leader.lease().requireEpoch()).as("after a freeze").isEqualTo(3);
        });
    }

    @ParameterizedTest
    @EnumSource
    void aReplacedLeaderCannotOverwriteACheckpoint(Example example) {
        ExampleInstance.runPair(example, directory, (leader, standby) -> {
            // The leader's clock stands still, so only the fence can refuse its commit.
            assertThat(leader.work(() -> CompletableFuture.runAsync(() -> {
                                standby.takeOver();
                                standby.bean(LeaderState.class).commitValue("last", 7L);
                            })
                            .join()))
                    .isTrue();

            assertThatThrownBy(() -> leader.bean(LeaderState.class).commitValue("last", 1L))
                    .isInstanceOfAny(StateFenceException.class, NotHolderException.class);
            leader.takeOver();
            assertThat(leader.bean(LeaderState.class).get("last", Long.class)).contains(7L);
        });
    }

    @ParameterizedTest
    @EnumSource
    void theLeaderRenewsUntilItsWorkHasStopped(Example example) {
        ExampleInstance.runPair(example, directory, (leader, standby) -> {
            assertThat(leader.work(() -> {
                        leader.lease().stepDown();
                        advance(Duration.ofSeconds(45), leader, standby);
                        assertThat(leader.lease().status().phase()).isEqualTo(LeaseStatus.Phase.DRAINING);
                        assertThat(standby.lease().isHeld()).isFalse();
                    }))
                    .isTrue();

            await().until(() -> !leader.lease().isHeld() && leader.clock.isAtRest(() -> true));
            advance(Duration.ofSeconds(10), standby);
            assertThat(standby.lease().isHeld()).as("released, not expired").isTrue();
        });
    }

    @Test
    void aListenerThatKeepsFailingMovesToTheStandby() {
        ExampleInstance.runPair(Example.LISTENER, directory, (leader, standby) -> {
            failBesideOtherWork(Duration.ofSeconds(25), leader, standby);

            await().until(() -> {
                leader.failToWork();
                advance(RENEW_INTERVAL, leader, standby);
                return standby.lease().isHeld();
            });
            await().until(standby::work);
            assertThat(leader.work()).isFalse();
        });
    }

    @Test
    void aJobThatKeepsFailingStaysOnTheLeader() {
        ExampleInstance.runPair(Example.JOB, directory, (leader, standby) -> {
            failBesideOtherWork(Duration.ofMinutes(2), leader, standby);

            assertThat(leader.work()).isTrue();
            assertThat(leader.bean(LeaderState.class).get("last", Long.class)).contains(1L);
            assertThat(leader.lease().requireEpoch()).isEqualTo(1);
        });
    }

    @ParameterizedTest
    @EnumSource
    void aHangingCallIsReportedAndNotCutOff(Example example, CapturedOutput output) {
        ExampleInstance.runPair(example, directory, (leader, standby) -> {
            Gauge hanging =
                    leader.bean(MeterRegistry.class).get("lease.calls.hanging").gauge();

            assertThat(leader.work(() -> {
                        advance(Duration.ofMinutes(2), leader, standby);
                        await().untilAsserted(() -> assertThat(output).contains("hasn't finished or committed for"));
                        assertThat(hanging.value()).isOne();
                        assertThat(Thread.currentThread().isInterrupted()).isFalse();
                    }))
                    .isTrue();

            assertThat(hanging.value()).isZero();
            assertThat(leader.lease().requireEpoch()).isEqualTo(1);
        });
    }

    private static void failBesideOtherWork(Duration time, ExampleInstance leader, ExampleInstance standby) {
        AtomicLong otherRuns = new AtomicLong();
        long rounds = time.dividedBy(RENEW_INTERVAL);
        for (long i = 0; i < rounds; i++) {
            leader.failToWork();
            advance(RENEW_INTERVAL, leader, standby);
            leader.bean(OtherWork.class).run(otherRuns::incrementAndGet);
        }
        assertThat(otherRuns).hasValue(rounds);
    }

    private static void advance(Duration time, ExampleInstance... instances) {
        for (long i = 0; i < time.dividedBy(RENEW_INTERVAL); i++) {
            Stream.of(instances).forEach(instance -> instance.advance(RENEW_INTERVAL));
        }
    }
}
