package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.integration.MessagingInstance.Work;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;

/** A {@code Supplier} that Spring Cloud Stream polls. */
@NullMarked
class StreamSupplierTest {
    @AutoClose
    private final PubSubServer server = new PubSubServer();

    private final LeaseStore store = MemoryStores.lease();

    static class Annotated {
        @Bean
        @LeaderOnly
        Supplier<String> orders() {
            return () -> "order";
        }
    }

    static class Polled {
        @Bean
        Supplier<@Nullable String> orders(Work work) {
            return () -> {
                work.begun.incrementAndGet();
                return null;
            };
        }
    }

    @Test
    void theAnnotationIsRefusedWithTheNameOfThePoller() {
        assertThatThrownBy(() -> start(Annotated.class, "orders-out-0", ""))
                .rootCause()
                .hasMessageContainingAll("lease.listeners", "orders-out-0_spca", "or every instance polls");
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders-out-0", "renamed"})
    void onlyTheLeaderRunsAPollerInItsListeners(String binding) {
        try (MessagingInstance first = start(Polled.class, binding, binding + "_spca");
                MessagingInstance second = start(Polled.class, binding, binding + "_spca")) {
            awaitPolls(first);
            assertThat(second.work().begun).hasValue(0);

            first.replica().lease().rest(Duration.ofDays(1));
            await().until(second.replica().lease()::isHeld);
            int polls = first.work().begun.get();

            awaitPolls(second);
            assertThat(first.work().begun).hasValue(polls);
        }
    }

    private static void awaitPolls(MessagingInstance instance) {
        int before = instance.work().begun.get();
        await().until(() -> instance.work().begun.get() > before + 3);
    }

    private MessagingInstance start(Class<?> beans, String binding, String listeners) {
        return MessagingInstance.onPubSub(
                server.address(),
                store,
                List.of(beans, MessagingInstance.WithStream.class),
                "lease.listeners=" + listeners,
                "spring.cloud.stream.function.bindings.orders-out-0=" + binding,
                "spring.cloud.stream.bindings." + binding + ".producer.poller.fixed-delay=20ms",
                "spring.cloud.stream.gcp.pubsub.bindings." + binding + ".producer.auto-create-resources=false");
    }
}
