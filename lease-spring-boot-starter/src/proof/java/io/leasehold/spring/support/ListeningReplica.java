package io.leasehold.spring.support;

import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.ListenersStatus.Stage;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;

/** An application as a user would write it: a listener, the starter, and a few properties. */
public record ListeningReplica(
        ConfigurableApplicationContext context, LeaderLease lease, SmartLifecycle container, Received received)
        implements AutoCloseable {

    /** No term expires on a slow machine, and none ends because a broker takes long to start. */
    private static final String[] PROPERTIES = {
        "lease.name=orders",
        "lease.ttl=1h",
        "lease.renew-interval=150ms",
        "lease.drain-timeout=30s",
        "lease.start-attempts=100",
        "lease.listeners=*",
    };

    static ListeningReplica start(
            ListenerTechnology technology,
            BiConsumer<LeaderLease, String> work,
            Consumer<GenericApplicationContext> customizer,
            String... properties) {
        Received received = new Received(work);
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties(PROPERTIES)
                .properties("spring.main.banner-mode=off")
                .properties(technology.properties())
                .properties(properties)
                .initializers(created -> {
                    GenericApplicationContext generic = (GenericApplicationContext) created;
                    technology.addListener(generic, text -> received.handle(generic.getBean(LeaderLease.class), text));
                    generic.registerBean(PausableTimer.class, PausableTimer::new);
                    customizer.accept(generic);
                })
                .run();
        return new ListeningReplica(
                context, context.getBean(LeaderLease.class), technology.container(context), received);
    }

    public ListenersStatus listeners() {
        return context.getBean(LeaderLifecycle.class).listeners();
    }

    /** Messages that reached it and were not handled. */
    long refused() {
        return listeners().refusedMessages() + listeners().skippedCalls();
    }

    /** Starts a container on this standby, and waits until its guard has refused a message. */
    public void startUntilRefused(SmartLifecycle started) {
        repeatWithoutPolling(started::start, () -> listeners().refusedMessages() > 0);
    }

    /**
     * Pauses the poll that stops a standby's containers, because stopping a Kafka consumer while it joins can keep its group
     * rebalancing. Repeats the attempt, because a poll may already have begun.
     */
    void repeatWithoutPolling(Runnable attempt, BooleanSupplier succeeded) {
        Callable<Boolean> step = () -> {
            if (succeeded.getAsBoolean()) {
                return true;
            }
            attempt.run();
            return false;
        };
        context.getBean(PausableTimer.class)
                .pauseDuring(() ->
                        await().pollInterval(ListenerContract.PUBLISH_INTERVAL).until(step));
    }

    public boolean isIdle() {
        ListenersStatus status = listeners();
        return status.stage() == Stage.HELD_BACK
                && status.inFlight() == 0
                && status.running().isEmpty();
    }

    @Override
    public void close() {
        context.close();
        await().until(() -> lease.status().phase() == Phase.CLOSED);
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {}

    /** What the listener was given, and what it has finished. */
    public static final class Received {
        private final BiConsumer<LeaderLease, String> work;
        private final List<Handled> begun = new CopyOnWriteArrayList<>();

        Received(BiConsumer<LeaderLease, String> work) {
            this.work = work;
        }

        private void handle(LeaderLease lease, String text) {
            Handled message = new Handled(text, System.nanoTime(), lease.isHeld());
            begun.add(message);
            work.accept(lease, text);
            message.doneNs = System.nanoTime();
        }

        /** In the order in which they were begun. */
        public List<Handled> messages() {
            return begun;
        }

        public List<String> begun() {
            return begun.stream().map(Handled::text).toList();
        }

        public List<String> done() {
            return begun.stream()
                    .filter(message -> message.doneNs() != null)
                    .map(Handled::text)
                    .toList();
        }
    }

    /** One message that the listener was given. */
    public static final class Handled {
        private final String text;
        private final long begunNs;
        private final boolean held;
        private volatile @Nullable Long doneNs;

        Handled(String text, long begunNs, boolean held) {
            this.text = text;
            this.begunNs = begunNs;
            this.held = held;
        }

        public String text() {
            return text;
        }

        long begunNs() {
            return begunNs;
        }

        /** Whether the lease was held when it was begun. */
        boolean held() {
            return held;
        }

        /** Absent while it is at work, and where it failed. */
        @Nullable
        Long doneNs() {
            return doneNs;
        }
    }
}
