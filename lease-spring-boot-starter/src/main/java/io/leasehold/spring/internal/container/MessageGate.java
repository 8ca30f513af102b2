package io.leasehold.spring.internal.container;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.Causes;
import io.leasehold.internal.InFlight;
import io.leasehold.internal.RunningCalls;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.internal.work.Admission;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.spring.internal.work.MessageCounts;
import io.leasehold.spring.internal.work.RefusedCall;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Admits and counts the messages of one container. Admits every message until the container joins a group. Thread-safe. */
public final class MessageGate {
    /** The part of a {@code ContainerGroup} that a gate uses. */
    public interface Group {
        LeaderLease lease();

        Admission admission();

        /** Counts a refused message, and stops the containers that must not run. */
        void messageRefused();
    }

    // Applications configure this logger by the name of the public type.
    private static final Logger LOG = LoggerFactory.getLogger("io.leasehold.spring.ListenerContainer");
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);

    /** The failure of the message that this thread is refusing. */
    private static final ThreadLocal<@Nullable Throwable> FAILURE = new ThreadLocal<>();

    private final InFlight messages = new InFlight();
    private final AtomicBoolean refusing = new AtomicBoolean();

    private volatile String name;
    private volatile String subject;
    private volatile @Nullable Group group;
    private volatile @Nullable Consumer<RefusedCall> adoption;
    private volatile MessageCounts counts = new MessageCounts();

    public MessageGate(String name) {
        this.name = name;
        this.subject = "a message for " + name;
    }

    public void rename(String renamed) {
        name = renamed;
        subject = "a message for " + renamed;
    }

    public void join(Group joined) {
        group = joined;
    }

    /** @param adoption makes the container join the group of a refused call, if it can */
    void watch(Consumer<RefusedCall> adoption) {
        this.adoption = adoption;
    }

    /** Replaces the gate's own counts, which no meter reports. */
    void countIn(MessageCounts reported) {
        counts = reported;
    }

    public LeaderLease lease() {
        return Objects.requireNonNull(group, "follows no lease").lease();
    }

    public MessageCounts counts() {
        return counts;
    }

    public InFlight messages() {
        return messages;
    }

    /** See {@code ListenerContainer.enter()}. */
    public void enter(BooleanSupplier containerRunning) {
        // The message is counted before the check, so that a step-down that begins after the check waits for it.
        messages.begin();
        boolean begun = false;
        try {
            Group current = group;
            if (current != null
                    && (FAILURE.get() != null || !current.admission().beginMessage(subject))) {
                refuse(current, containerRunning);
            }
            if (current == null && isWatching()) {
                LeaderContext.watchMessage();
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
     * Refuses a failed message if one of its calls was refused, or if its term is ending. The exception can't tell whether
     * the term's end was the cause: a successor closes connections, and a shutdown interrupts threads. To be called while
     * the message is still counted.
     *
     * @param admit calls {@link #enter}, and reports a refusal in the container's own way
     */
    public void refuseIfTermEnded(Throwable failure, Runnable admit) {
        Consumer<RefusedCall> adopt = adoption;
        // The listener may have hidden the refusal, or made the call on another thread.
        Optional<RefusedCall> refusal = adopt == null
                ? Optional.empty()
                : Optional.ofNullable(LeaderContext.current().refusedCall()).or(() -> RefusedCall.behind(failure));
        if (group == null && adopt != null) {
            refusal.ifPresent(adopt);
        }
        Group current = group;
        if (current != null && (refusal.isPresent() || current.admission().isEnding())) {
            FAILURE.set(failure);
            try {
                admit.run();
            } finally {
                FAILURE.remove();
            }
            leave();
        }
    }

    /** See {@code ListenerContainer.awaitAsWell}. */
    public CompletableFuture<Void> awaitAsWell(CompletableFuture<Void> handled) {
        Group current = group;
        RunningCalls.Call call =
                current == null ? null : current.admission().runningCalls().beginElsewhere(subject);
        messages.begin();
        return handled.whenComplete((done, failure) -> {
            messages.end();
            if (call != null) {
                call.close();
            }
        });
    }

    public void leave() {
        if (group != null || isWatching()) {
            LeaderContext.exit();
        }
        messages.end();
    }

    /** A test can call a listener from the leader's work. */
    private boolean isWatching() {
        return adoption != null && !LeaderContext.current().isAtWork();
    }

    private void refuse(Group current, BooleanSupplier containerRunning) {
        Throwable failure = FAILURE.get();
        String reason = failure == null || RefusedCall.behind(failure).isPresent()
                ? "Listener " + name + " received a message while this process does not hold the lease"
                : "Listener " + name + " failed with " + Causes.rootType(failure) + " while its term was ending";
        if (refusing.compareAndSet(false, true)) {
            LOG.warn("{}; {} is refused", reason, failure == null ? "it" : "the message");
        }
        current.messageRefused();
        // The broker redelivers a refused message at once and counts the attempts, so the container stops first.
        Waits.pollWhile(containerRunning, STOP_TIMEOUT);
        throw new NotHolderException(reason);
    }
}
