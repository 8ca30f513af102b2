package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Briefly;
import io.leasehold.Requirements;
import io.leasehold.spring.support.EmulatorTechnology;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.ListeningReplica;
import io.leasehold.spring.support.PubSubEmulator;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The listener contract on Google's emulator. Skipped where that isn't installed. */
@NullMarked
@EnabledIf(value = "io.leasehold.Requirements#hasPubSubEmulator", disabledReason = Requirements.NO_EMULATOR)
class ContainerOnEmulatorCheck extends ListenerContract {
    private static final Emulated PUB_SUB = new Emulated();

    ContainerOnEmulatorCheck() {
        super(PUB_SUB);
    }

    @Test
    void handOversDeadLetterNoMessage() {
        PUB_SUB.emulator().createWithDeadLetters(destination(), 5);

        aBacklogSurvivesHandOvers(60);

        assertThat(PUB_SUB.emulator().pull(destination() + "-dead")).isEmpty();
    }

    /** Three threads stay busy during the stop, while the fourth nacks the backlog. */
    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    void aSlowHandOverWithSeveralStreamsDeadLettersNoMessage(int streams) {
        PubSubEmulator emulator = PUB_SUB.emulator();
        emulator.createWithDeadLetters(destination(), 5);
        List<String> backlog =
                IntStream.range(0, 600).mapToObj(Integer::toString).toList();
        CompletableFuture<Boolean> stopping = new CompletableFuture<>();
        CompletableFuture<Boolean> slow = new CompletableFuture<>();
        ListeningReplica leader = start(
                (lease, text) -> (text.equals("slow") ? slow : stopping).join(),
                "spring.cloud.gcp.pubsub.subscriber.parallel-pull-count=" + streams);
        await().until(leader.lease()::isHeld);
        ListeningReplica standby = start((lease, text) -> {});
        try {
            IntStream.rangeClosed(1, 3).forEach(count -> {
                publish("slow");
                await().until(() -> leader.received().begun().size() == count);
            });
            emulator.publish(destination(), backlog);
            await().until(() -> leader.received().begun().size() == 4);

            leader.lease().stepDown();
            await().until(() -> !leader.container().isRunning());
            stopping.complete(true);

            // A stream that stayed open would get the nacked messages, and the stop would handle them.
            Briefly.watch(
                    Duration.ofSeconds(2),
                    () -> assertThat(leader.received().begun()).hasSize(4));
        } finally {
            stopping.complete(true);
            slow.complete(true);
        }

        await().untilAsserted(
                        () -> assertThat(Stream.of(leader, standby).flatMap(each -> each.received().done().stream()))
                                .containsAll(backlog));
        assertThat(emulator.pull(destination() + "-dead")).isEmpty();
    }

    private static final class Emulated extends EmulatorTechnology implements ContainerTechnology {}
}
