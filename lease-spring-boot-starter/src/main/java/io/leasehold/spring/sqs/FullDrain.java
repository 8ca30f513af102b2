package io.leasehold.spring.sqs;

import io.awspring.cloud.sqs.listener.ContainerOptions;
import io.awspring.cloud.sqs.listener.ContainerOptionsBuilder;
import io.awspring.cloud.sqs.listener.IdentifiableContainerComponent;
import io.awspring.cloud.sqs.listener.backpressure.BackPressureHandler;
import io.awspring.cloud.sqs.listener.backpressure.BatchAwareBackPressureHandler;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Extends the container's shutdown timeout while messages are running. Otherwise the container would interrupt them,
 * and drop their acknowledgements.
 */
record FullDrain(BatchAwareBackPressureHandler handler, BooleanSupplier awaitMessages)
        implements BatchAwareBackPressureHandler, IdentifiableContainerComponent {

    static void apply(
            ContainerOptions<?, ?> options, ContainerOptionsBuilder<?, ?> builder, BooleanSupplier awaitMessages) {
        builder.backPressureHandlerFactory(current -> {
            BackPressureHandler handler =
                    options.getBackPressureHandlerFactory().createBackPressureHandler(current);
            return handler instanceof BatchAwareBackPressureHandler known
                    ? new FullDrain(known, awaitMessages)
                    : handler;
        });
    }

    @Override
    public boolean drain(Duration timeout) {
        boolean drained = handler.drain(timeout);
        while (!drained && awaitMessages.getAsBoolean()) {
            drained = handler.drain(timeout);
        }
        return drained;
    }

    @Override
    public int requestBatch() throws InterruptedException {
        return handler.requestBatch();
    }

    @Override
    public int request(int amount) throws InterruptedException {
        return handler.request(amount);
    }

    @Override
    public void release(int amount, ReleaseReason reason) {
        handler.release(amount, reason);
    }

    @Override
    public void setId(String id) {
        if (handler instanceof IdentifiableContainerComponent identifiable) {
            identifiable.setId(id);
        }
    }

    @Override
    public String getId() {
        return handler instanceof IdentifiableContainerComponent identifiable ? identifiable.getId() : "";
    }
}
