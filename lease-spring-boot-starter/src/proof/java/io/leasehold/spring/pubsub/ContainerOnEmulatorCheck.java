package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.Requirements;
import io.leasehold.spring.support.EmulatorTechnology;
import io.leasehold.spring.support.ListenerContract;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;

/** The listener contract on Google's emulator. Skipped where that isn't installed. */
@NullMarked
@EnabledIf(value = "io.leasehold.Requirements#hasPubSubEmulator", disabledReason = Requirements.NO_EMULATOR)
class ContainerOnEmulatorCheck extends ListenerContract {
    private static final Emulated PUB_SUB = new Emulated();

    ContainerOnEmulatorCheck() {
        super(PUB_SUB);
    }

    @Test
    void handOversDeadLetterNoMessage(CapturedOutput output) {
        PUB_SUB.emulator().createWithDeadLetters(destination(), 5);

        aBacklogSurvivesHandOvers(60);

        assertThat(PUB_SUB.emulator().pull(destination() + "-dead")).isEmpty();
        assertThat(output).contains("max-outstanding-element-count is 1000");
    }

    @Test
    void retriesWithinTheHandlerKeepTheOrder() {
        String subscription = destination() + "-ordered";
        List<String> texts = IntStream.range(0, 10).mapToObj(Integer::toString).toList();
        PUB_SUB.emulator().createWithOrdering(subscription);
        PUB_SUB.emulator().publish(subscription, texts);
        FailsOnce store = new FailsOnce();

        startWith(context -> {
            context.registerBean(FailsOnce.class, () -> store);
            context.registerBean(Retries.class);
            context.registerBean(
                    "ordered",
                    PubSubListenerContainer.class,
                    () -> new PubSubListenerContainer(
                            context.getBean(PubSubTemplate.class),
                            subscription,
                            String.class,
                            context.getBean(FailsOnce.class)::save));
        });

        await().untilAsserted(() -> assertThat(store.saved).isEqualTo(texts));
        assertThat(store.failed).isTrue();
    }

    @EnableResilientMethods
    static class Retries {}

    static class FailsOnce {
        final List<String> saved = new CopyOnWriteArrayList<>();
        final AtomicBoolean failed = new AtomicBoolean();

        @Retryable(delay = 200)
        public void save(String text) {
            if (text.equals("3") && !failed.getAndSet(true)) {
                throw new IllegalStateException("The database is away");
            }
            saved.add(text);
        }
    }

    private static final class Emulated extends EmulatorTechnology implements ContainerTechnology {}
}
