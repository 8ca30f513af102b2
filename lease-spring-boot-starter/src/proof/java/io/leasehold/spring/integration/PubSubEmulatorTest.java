package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Requirements;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.PubSubEmulator;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Skipped where Google's emulator isn't installed. {@link PubSubTest} and {@link PubSubGiveBackTest} run everywhere. */
@NullMarked
@Tag("full")
@EnabledIf(value = "io.leasehold.Requirements#hasPubSubEmulator", disabledReason = Requirements.NO_EMULATOR)
class PubSubEmulatorTest extends ListenerContract {
    private static final PubSubTechnology PUB_SUB = new PubSubTechnology();

    PubSubEmulatorTest() {
        super(PUB_SUB);
    }

    @Test
    void handOversDeadLetterNoMessage() {
        PUB_SUB.emulator().createWithDeadLetters(destination(), 5);

        aBacklogSurvivesHandOvers(60);

        assertThat(PUB_SUB.emulator().pull(destination() + "-dead")).isEmpty();
    }

    @Test
    void aShutdownGivesBackAPollersFetchedMessages() {
        PubSubEmulator emulator = PUB_SUB.emulator();
        List<String> texts =
                IntStream.range(0, 100).mapToObj(i -> "waiting " + i).toList();
        emulator.publish(destination(), texts);
        try (MessagingInstance leader = MessagingInstance.onPubSub(
                "127.0.0.1:" + emulator.port(),
                MemoryStores.lease(),
                List.of(MessagingBeans.Poller.class),
                "lease.listeners=*",
                "destination=" + destination())) {
            await().until(() -> leader.work().begun.get() == 1);
            leader.closeAfterTheRunningMessages();

            List<String> seen = new ArrayList<>(leader.work().stored);
            await().untilAsserted(() -> {
                seen.addAll(emulator.pull(destination()));
                assertThat(seen).containsAll(texts);
            });
        }
    }
}
