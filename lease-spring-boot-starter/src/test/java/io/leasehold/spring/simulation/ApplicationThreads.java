package io.leasehold.spring.simulation;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The threads of one instance's jobs, asynchronous calls and requests. They are virtual if a property asks. */
final class ApplicationThreads implements ThreadFactory {

    /** Virtual threads can't join a thread group. */
    private static final Map<Thread, ThreadGroup> GROUPS = new ConcurrentHashMap<>();

    private final ThreadFactory factory;
    private final ThreadGroup group;

    ApplicationThreads(ThreadFactory platform, ThreadGroup group) {
        this.factory = Boolean.getBoolean("leasehold.virtual-threads")
                ? Thread.ofVirtual().name("sim-", 0).factory()
                : platform;
        this.group = group;
    }

    static @Nullable ThreadGroup groupOf(Thread thread) {
        return GROUPS.getOrDefault(thread, thread.getThreadGroup());
    }

    static Stream<Thread> all() {
        return GROUPS.keySet().stream();
    }

    @Override
    public Thread newThread(Runnable task) {
        Thread thread = factory.newThread(() -> {
            try {
                task.run();
            } finally {
                GROUPS.remove(Thread.currentThread());
            }
        });
        GROUPS.put(thread, group);
        return thread;
    }
}
