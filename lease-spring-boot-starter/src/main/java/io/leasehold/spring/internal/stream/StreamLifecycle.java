package io.leasehold.spring.internal.stream;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.work.FailureStreak;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/** A stream as a listener container of a lease without partitions. It counts as running while it reconnects. Thread-safe. */
public final class StreamLifecycle implements SmartLifecycle {
    private final StreamBean bean;
    private final LeaderLease lease;
    private final ListenerContainer container;
    private volatile @Nullable StreamRunner runner;
    private volatile Runnable onGiveUp = () -> {};

    StreamLifecycle(StreamBean bean, LeaderLease lease) {
        this.bean = bean;
        this.lease = lease;
        this.container = new ListenerContainer(bean.name, this);
    }

    String leaseName() {
        return bean.lease.name();
    }

    ListenerContainer container() {
        return container;
    }

    public StreamBean bean() {
        return bean;
    }

    public boolean hangs() {
        StreamRunner running = runner;
        return running != null && running.hangs();
    }

    public FailureStreak streak() {
        return bean.failuresOf(null).streak;
    }

    /** See {@link StreamOwner#giveUp()}. */
    public void onGiveUp(Runnable action) {
        onGiveUp = action;
    }

    @Override
    public void start() {
        Lease term = lease.current().orElseThrow();
        runner = bean.start(
                new StreamOwner(term.state(), null, term::isSurrendering, this::admit, reason -> onGiveUp.run()));
    }

    private void admit(Runnable event) {
        container.enter();
        try {
            event.run();
        } finally {
            container.leave();
        }
    }

    @Override
    public void stop() {
        StreamRunner running = runner;
        runner = null;
        if (running != null) {
            bean.stop(running);
        }
    }

    @Override
    public boolean isRunning() {
        return runner != null;
    }

    @Override
    public boolean isAutoStartup() {
        return false;
    }
}
