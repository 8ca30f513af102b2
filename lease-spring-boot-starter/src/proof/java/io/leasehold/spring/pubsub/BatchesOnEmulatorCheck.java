package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.Requirements;
import io.leasehold.spring.support.EmulatorTechnology;
import io.leasehold.spring.support.LateWork;
import io.leasehold.spring.support.ListenerContract;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.util.Assert;
import org.springframework.util.function.ThrowingConsumer;

/** The listener contract for batches, on Google's emulator. Skipped where that isn't installed. */
@NullMarked
@EnabledIf(value = "io.leasehold.Requirements#hasPubSubEmulator", disabledReason = Requirements.NO_EMULATOR)
class BatchesOnEmulatorCheck extends ListenerContract {
    private static final Batches PUB_SUB = new Batches();

    BatchesOnEmulatorCheck() {
        super(PUB_SUB);
    }

    @Test
    void handOversDeadLetterNoMessage() {
        PUB_SUB.emulator().createWithDeadLetters(destination(), 5);

        aBacklogSurvivesHandOvers(60);

        assertThat(PUB_SUB.emulator().pull(destination() + "-dead")).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"COMMIT", "FAIL", "HIDE_FAILURE"})
    void noWorkAfterTheTermIsAcknowledged(LateWork late) {
        aMessageThatOutlivesItsTermComesAgain(late, context -> {});
    }

    @Test
    void theMessagesOfAnOrderingKeyKeepTheirOrder() {
        List<String> saved = new CopyOnWriteArrayList<>();

        assertSavesInOrder(saved, (template, subscription) -> PUB_SUB.create(template, subscription, saved::add));
    }

    /** Every tenth message succeeds only alone, so no redelivery changes the order. */
    @Test
    void splittingKeepsTheOrderOfAnOrderingKey() {
        List<String> saved = new CopyOnWriteArrayList<>();
        ThrowingConsumer<List<String>> handler = batch -> {
            Assert.isTrue(
                    batch.size() == 1 || batch.stream().noneMatch(text -> text.endsWith("5")), "The order is invalid");
            saved.addAll(batch);
        };

        assertSavesInOrder(
                saved,
                (template, subscription) -> PubSubListenerContainer.forBatches(
                                template, subscription, String.class, 20, handler)
                        .splitOn(IllegalArgumentException.class));
    }

    private void assertSavesInOrder(
            List<String> saved, BiFunction<PubSubTemplate, String, PubSubListenerContainer> container) {
        String subscription = destination() + "-ordered";
        List<String> texts = IntStream.range(0, 50).mapToObj(Integer::toString).toList();
        PUB_SUB.emulator().create(subscription, true, 0);
        PUB_SUB.emulator().publish(subscription, "key", texts);

        startWith(context -> context.registerBean(
                "ordered",
                PubSubListenerContainer.class,
                () -> container.apply(context.getBean(PubSubTemplate.class), subscription)));

        await().untilAsserted(() -> assertThat(saved).isEqualTo(texts));
    }

    private static final class Batches extends EmulatorTechnology implements ContainerTechnology {
        @Override
        public boolean hasBatches() {
            return true;
        }

        @Override
        public PubSubListenerContainer create(PubSubTemplate template, String subscription, Consumer<String> handler) {
            return PubSubListenerContainer.forBatches(
                    template, subscription, String.class, 5, batch -> batch.forEach(handler));
        }
    }
}
