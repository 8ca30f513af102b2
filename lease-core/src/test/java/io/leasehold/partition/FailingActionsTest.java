package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.ManualClock;
import io.leasehold.internal.Workers;
import io.leasehold.internal.election.Scheduler;
import io.leasehold.internal.partition.PartitionWiring;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When an action of {@code forEach} that throws is a problem. */
class FailingActionsTest {
    private final ManualClock clock = new ManualClock();
    private final MemoryCluster cluster = new MemoryCluster();
    private final Partitions partitions = cluster.start(
            new Partitions.Handler() {},
            each -> PartitionWiring.of(each)
                    .runOn(new Scheduler(clock, Workers.daemons("manual-timer"), Workers.SHARED)));

    @BeforeEach
    void awaitAll() {
        MemoryCluster.awaitHeld(partitions, MemoryCluster.COUNT);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static void failFor3(Partition partition) {
        if (partition.number() == 3) {
            throw new IllegalStateException("secret");
        }
    }

    private void fail(String name, int times) {
        for (int run = 0; run < times; run++) {
            assertThatThrownBy(() -> partitions.forEach(name, FailingActionsTest::failFor3))
                    .hasMessage("secret");
        }
    }

    @Test
    void theThirdFailureInARowIsAProblemOfThatPartitionOnly() {
        List<Partition> held = partitions.held();
        fail("read", 2);
        assertThat(partitions.problems()).isEmpty();

        partitions.forEach("read", Runnable::run, FailingActionsTest::failFor3);

        assertThat(partitions.problems()).singleElement().satisfies(problem -> {
            assertThat(problem.partition()).isEqualTo(3);
            assertThat(problem.kind()).isEqualTo(PartitionProblem.Kind.ACTION_FAILS);
            assertThat(problem.description()).contains("IllegalStateException").doesNotContain("secret", "read");
        });
        assertThat(partitions.held()).isEqualTo(held);
    }

    @Test
    void aNewInstanceStillGetsItsShare() {
        try (MemoryCluster other = new MemoryCluster()) {
            Partitions failing = other.start();
            MemoryCluster.awaitHeld(failing, MemoryCluster.COUNT);
            for (int run = 0; run < 3; run++) {
                failing.forEach("send", Runnable::run, partition -> {
                    throw new IllegalStateException();
                });
            }
            assertThat(failing.problems()).hasSize(MemoryCluster.COUNT);

            MemoryCluster.awaitHeld(other.start(), MemoryCluster.COUNT / 2);

            assertThat(failing.problems()).hasSize(MemoryCluster.COUNT / 2);
        }
    }

    @Test
    void onlyASuccessOfTheSameNameEndsAStreak() {
        fail("read", 3);
        partitions.forEach("send", partition -> {});
        assertThat(partitions.problems()).hasSize(1);

        partitions.forEach("read", partition -> {});
        fail("read", 2);
        fail("send", 2);

        assertThat(partitions.problems()).isEmpty();
    }

    @Test
    void anActionThatNoLongerRunsIsNoProblemUntilItFailsAgain() {
        fail("read", 3);
        clock.advance(Duration.ofHours(119));
        assertThat(partitions.problems()).hasSize(1);

        clock.advance(Duration.ofHours(1));
        assertThat(partitions.problems()).isEmpty();

        fail("read", 1);
        assertThat(partitions.problems()).hasSize(1);
    }

    @Test
    void manyNamesThatFailInTurnAreAProblem() {
        for (int name = 0; name < 900; name++) {
            fail("send " + name % 300, 1);
        }

        assertThat(partitions.problems()).hasSize(1);
    }

    @Test
    void namesThatNoLongerRunMakeRoomForOthers() {
        for (int name = 0; name < 300; name++) {
            fail("send " + name, 1);
        }
        clock.advance(Duration.ofDays(5));

        fail("read", 3);

        assertThat(partitions.problems()).hasSize(1);
    }
}
