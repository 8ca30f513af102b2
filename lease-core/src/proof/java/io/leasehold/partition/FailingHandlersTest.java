package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Gate;
import io.leasehold.file.LogCapture;
import io.leasehold.partition.PartitionProblem.Kind;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A handler that throws or hangs blocks no other partition. On PostgreSQL, with a ttl that never runs out. */
class FailingHandlersTest {
    private static final int COUNT = 64;

    private final Deployment deployment;
    private final LogCapture log = new LogCapture(Partitions.class);
    private final Gate gate = new Gate();
    private final AtomicInteger hung = new AtomicInteger(-1);

    FailingHandlersTest() throws Exception {
        deployment = new Deployment(new PostgresSchema(), COUNT);
    }

    @AfterEach
    void close() {
        gate.open();
        log.close();
        deployment.close();
    }

    @ParameterizedTest(name = "it starts first: {0}")
    @ValueSource(booleans = {true, false})
    void theOthersTakeOverFromAnInstanceThatCannotBegin(boolean startsFirst) {
        if (!startsFirst) {
            deployment.start(2);
            deployment.awaitBalance();
        }
        Set<Integer> attempted = ConcurrentHashMap.newKeySet();
        RunningInstance broken = deployment.start(instance -> instance.beforeBegin(partition -> {
            attempted.add(partition.number());
            throw new IllegalStateException("no broker");
        }));

        List<PartitionProblem> problems = await().until(broken.partitions()::problems, found -> !found.isEmpty());
        if (startsFirst) {
            deployment.start(2);
        }

        await().untilAsserted(() -> {
            assertThat(Deployment.workedOn(deployment.running())).hasSize(COUNT);
            assertThat(broken.partitions().status().instances().values())
                    .map(List::size)
                    .containsExactlyInAnyOrder(0, COUNT / 2, COUNT / 2);
        });
        assertThat(problems).allSatisfy(problem -> {
            assertThat(problem.partition()).isIn(attempted);
            assertThat(problem.kind()).isEqualTo(Kind.BEGIN_FAILS);
            assertThat(problem.description()).contains("IllegalStateException").doesNotContain("no broker");
        });
        // Usually a handful. A slow machine needs more polls, and each poll can add a line.
        assertThat(log.warnings())
                .anyMatch(warning -> warning.contains("the work can't be started"))
                .hasSizeLessThan(COUNT / 2);
    }

    @Test
    void anEndThatHangsDuringATransferBlocksOnlyItsPartition() {
        RunningInstance sender = deployment.start(RunningInstance::reportStuckSoon);
        deployment.awaitBalance();
        hangInFirstEnd(sender);

        RunningInstance receiver = deployment.start(1).get(0);

        gate.awaitReached();
        await().untilAsserted(() -> {
            assertThat(receiver.working()).hasSizeGreaterThanOrEqualTo(COUNT / 2 - 1);
            assertAllOthersAreWorkedOn(List.of(sender, receiver));
        });
        awaitReport(sender);
        gate.open();
        deployment.awaitBalance();
        await().until(() -> sender.partitions().problems().isEmpty());
    }

    @Test
    void anEndThatHangsDuringCloseBlocksOnlyItsPartition() {
        RunningInstance leaving = deployment.start(RunningInstance::reportStuckSoon);
        List<RunningInstance> others = deployment.start(2);
        deployment.awaitBalance();
        hangInFirstEnd(leaving);

        CompletableFuture<Void> closed =
                CompletableFuture.runAsync(() -> deployment.stop(leaving), task -> new Thread(task).start());

        gate.awaitReached();
        await().untilAsserted(() -> assertAllOthersAreWorkedOn(others));
        awaitReport(leaving);
        assertThat(closed).isNotDone();
        gate.open();
        await().until(closed::isDone);
        assertThat(closed).isCompleted();
        deployment.awaitBalance();
    }

    private void hangInFirstEnd(RunningInstance instance) {
        instance.beforeEnd(partition -> {
            if (hung.compareAndSet(-1, partition.number())) {
                gate.pass();
            }
        });
    }

    private void assertAllOthersAreWorkedOn(List<RunningInstance> instances) {
        assertThat(Deployment.workedOn(instances)).hasSize(COUNT - 1).doesNotContain(hung.get());
    }

    private void awaitReport(RunningInstance instance) {
        Pattern line = Pattern.compile("partitions? [\\d, ]*\\b" + hung.get() + "\\b[\\d, ]*: Stopping the work");
        await().untilAsserted(() -> {
            assertThat(instance.partitions().problems()).singleElement().satisfies(problem -> {
                assertThat(problem.partition()).isEqualTo(hung.get());
                assertThat(problem.kind()).isEqualTo(Kind.END_HANGS);
            });
            assertThat(log.warnings()).anyMatch(line.asPredicate());
        });
    }
}
