package io.leasehold.spring.simulation;

import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/** A listener container with one thread. Its error handler moves a failed message to the dead letters, and acknowledges it. */
final class Consumer implements SmartLifecycle {
    /** The guard recognizes the method by its name. */
    public interface MessageListener {
        void onMessage(int message) throws Exception;
    }

    final Container container;

    private final Instance instance;
    private final World world;
    private final Work queue;
    private final MessageListener listener;

    /** Identifies the current start. Null while the container is stopped. */
    private volatile @Nullable Object connection;

    private volatile boolean lost;

    final class Container extends ListenerContainer {
        Container(String name) {
            super(name, Consumer.this);
        }

        MessageListener guard(MessageListener own) {
            return guarded(own);
        }

        @Override
        protected @Nullable String failure() {
            return lost ? "The connection is lost" : null;
        }

        @Override
        protected boolean isDisconnected() {
            return instance.sourceLost;
        }
    }

    Consumer(Instance instance, Work queue, Application.Listener bean) {
        this.instance = instance;
        this.world = instance.world;
        this.queue = queue;
        this.container = new Container(queue.toString());
        this.listener = container.guard(bean::receive);
    }

    @Override
    public void start() {
        if (world.sourceDown) {
            throw new IllegalStateException("Connection refused");
        }
        Object own = new Object();
        connection = own;
        lost = false;
        instance.workers().execute(() -> consume(() -> own.equals(connection)));
    }

    private void consume(BooleanSupplier connected) {
        try {
            while (true) {
                instance.await(
                        queue,
                        () -> !connected.getAsBoolean()
                                || world.sourceDown
                                || (!instance.sourceLost
                                        && world.nextMessage(queue).isPresent()));
                if (!connected.getAsBoolean() || world.sourceDown) {
                    lost |= connected.getAsBoolean();
                    return;
                }
                handle(world.nextMessage(queue).orElseThrow());
            }
        } catch (InterruptedException processEnded) {
            connection = null;
        }
    }

    private void handle(int message) throws InterruptedException {
        world.deliver(message, instance);
        try {
            listener.onMessage(message);
        } catch (NotHolderException refusal) {
            world.requeue(instance);
            instance.sleep(queue, 1);
            return;
        } catch (Exception | Error failure) {
            discard(message, failure);
        }
        if (!instance.isGone()) {
            world.acknowledge(queue, message);
        }
    }

    private void discard(int message, Throwable failure) {
        if (instance.isGone()) {
            return;
        }
        world.deadLetters.add(message);
        world.history.report(instance + " discards the message " + message + ": " + failure);
        world.history
                .of(queue)
                .filter(attempt -> attempt.unit == message && attempt.instance.equals(instance))
                .reduce((earlier, later) -> later)
                .filter(attempt -> attempt.cutOff && attempt.ended == world.history.now)
                .ifPresent(attempt ->
                        world.history.violation("Safety: " + attempt + " failed in a hand-over, and was discarded"));
    }

    @Override
    public void stop() {
        connection = null;
    }

    @Override
    public boolean isRunning() {
        return connection != null;
    }

    @Override
    public boolean isAutoStartup() {
        return false;
    }
}
