package io.leasehold.spring.integration;

import io.leasehold.spring.support.SteppedLeader;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.PollerSpec;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/** The flow {@code orders} of a {@link SteppedLeader}. */
@NullMarked
final class Flows {
    @EnableIntegration
    static class Integration {}

    private Flows() {}

    static SteppedLeader lead(MessageSource<?> source, PollerSpec poller, Consumer<Object> handler) {
        return new SteppedLeader(polling(source, poller, handler));
    }

    static Consumer<GenericApplicationContext> polling(
            MessageSource<?> source, PollerSpec poller, Consumer<Object> handler) {
        return of(() -> IntegrationFlow.from(source, adapter -> adapter.poller(poller))
                .handle(message -> handler.accept(message.getPayload()))
                .get());
    }

    /** Polls on the executor that the manual advises. */
    static Consumer<GenericApplicationContext> inExecutor(
            MessageSource<?> source, PollerSpec poller, Consumer<Object> handler) {
        ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
        executor.setMaxPoolSize(1);
        executor.setQueueCapacity(1);
        executor.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
        return polling(source, poller.taskExecutor(executor), handler)
                .andThen(context -> context.registerBean(ThreadPoolTaskExecutor.class, () -> executor));
    }

    static Consumer<GenericApplicationContext> of(Supplier<IntegrationFlow> flow) {
        return context -> {
            context.registerBean(Integration.class);
            context.registerBean("orders", IntegrationFlow.class, flow);
        };
    }
}
