package io.leasehold.spring.internal.container;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.InFlight;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.LeaderContext;
import io.leasehold.spring.internal.Waits;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Admits and counts the messages of one container. Admits every message until the container joins a group. Thread-safe. */
public final class MessageGate {
    private static final Logger LOG = LoggerFactory.getLogger(ListenerContainer.class);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);

    private final String name;
    private final InFlight messages = new InFlight();
    private final AtomicBoolean refusing = new AtomicBoolean();
    private final ThreadLocal<@Nullable Boolean> readmitting = new ThreadLocal<>();
    private volatile @Nullable ContainerGroup group;

    public MessageGate(String name) {
        this.name = name;
    }

    public void join(ContainerGroup joined) {
        group = joined;
    }

    public LeaderLease lease() {
        return Objects.requireNonNull(group, "follows no lease").lease();
    }

    public InFlight messages() {
        return messages;
    }

    /** See {@link ListenerContainer#enter()}. */
    public void enter(BooleanSupplier containerRunning) {
        // Counted before the check, so that a step-down that begins after the check waits for this message.
        messages.begin();
        boolean begun = false;
        try {
            ContainerGroup current = group;
            if (current != null && !current.admission().beginMessage(readmitting.get() == null)) {
                refuse(current, containerRunning);
            }
            refusing.set(false);
            begun = true;
        } finally {
            if (!begun) {
                messages.end();
            }
        }
    }

    /**
     * Repeats the admission of a message that has failed on the lease or its state. This time a draining term refuses it too,
     * because a state that was replaced or edited fails commits while the lease is still held.
     *
     * @param admit calls {@link #enter}, and reports a refusal in the container's own way
     */
    public void readmit(Runnable admit) {
        readmitting.set(true);
        try {
            admit.run();
        } finally {
            readmitting.remove();
        }
        leave();
    }

    public void leave() {
        if (group != null) {
            LeaderContext.exit();
        }
        messages.end();
    }

    private void refuse(ContainerGroup current, BooleanSupplier containerRunning) {
        if (refusing.compareAndSet(false, true)) {
            LOG.warn("Listener {} received a message while this process does not hold the lease; it is refused", name);
        }
        current.messageRefused();
        // The broker redelivers a refused message at once and counts the attempts, so the container stops first.
        Waits.pollWhile(containerRunning, STOP_TIMEOUT);
        throw new NotHolderException(
                "Listener " + name + " received a message while this process does not hold the lease");
    }
}
