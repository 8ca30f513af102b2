package io.leasehold.spring.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells when all threads of a simulation are asleep. Time may pass only then, or a slow machine would look like a frozen process.
 * Used by one thread.
 */
final class Threads implements AutoCloseable {
    private static final Path TASKS = Path.of("/proc/self/task");
    private static final Pattern NAME = Pattern.compile("(sim|lease|test-timer|ForkJoinPool)-.*");
    private static final ThreadMXBean MANAGEMENT = ManagementFactory.getThreadMXBean();
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Earlier tests may have left threads that never sleep. The shared workers are used again. */
    private final List<Thread> leftOver = all(root()).stream()
            .filter(thread -> isRunnable(thread) && !thread.getName().startsWith("lease-worker"))
            .toList();

    private final ByteBuffer buffer = ByteBuffer.allocate(64);
    private final List<FileChannel> statuses = new ArrayList<>();
    private final Set<String> knownTasks = new HashSet<>();
    private List<Thread> own = List.of();
    private long started;

    private static ThreadGroup root() {
        ThreadGroup group = Thread.currentThread().getThreadGroup();
        while (group.getParent() != null) {
            group = group.getParent();
        }
        return group;
    }

    private static List<Thread> all(ThreadGroup group) {
        Thread[] threads = new Thread[group.activeCount() + 32];
        return Arrays.asList(threads).subList(0, group.enumerate(threads));
    }

    private static boolean isRunnable(Thread thread) {
        return thread.getState() == Thread.State.RUNNABLE;
    }

    /** Ends timed waits of Leasehold's own threads, which then read the clock again. Returns whether it has ended any. */
    static boolean wake(ThreadGroup group, Predicate<Thread> isDue) {
        List<Thread> due = Stream.concat(
                        all(group).stream(),
                        ApplicationThreads.all().filter(thread -> group.equals(ApplicationThreads.groupOf(thread))))
                .distinct()
                .filter(Threads::waitsInLeasehold)
                .filter(isDue)
                .toList();
        due.forEach(LockSupport::unpark);
        return !due.isEmpty();
    }

    private static boolean waitsInLeasehold(Thread thread) {
        Object blocker = LockSupport.getBlocker(thread);
        return thread.getState() == Thread.State.TIMED_WAITING
                && (blocker == null || blocker.getClass().getName().startsWith("io.leasehold."));
    }

    /** @param idle whether no thread waits for a database */
    void awaitRest(BooleanSupplier idle) {
        long begunNs = System.nanoTime();
        do {
            long waitedNs = System.nanoTime() - begunNs;
            if (waitedNs > PATIENCE.toNanos()) {
                throw new IllegalStateException("These threads don't come to rest: "
                        + own.stream().filter(Threads::isRunnable).toList());
            }
            LockSupport.parkNanos(Math.min(100_000 + waitedNs / 4, 5_000_000));
        } while (!isAtRest(idle));
    }

    /** A thread can wake one that was already seen asleep, so none may have run or started meanwhile. */
    private boolean isAtRest(BooleanSupplier idle) {
        if (own.stream().anyMatch(Threads::isRunnable) || (hasNewThreads() && !findThreads())) {
            return false;
        }
        long usedNs = cpuTimeNs();
        return own.stream().noneMatch(Threads::isRunnable)
                && ApplicationThreads.all().noneMatch(Threads::isRunnable)
                && idle.getAsBoolean()
                && noneIsWoken()
                && cpuTimeNs() == usedNs
                && !hasNewThreads();
    }

    private boolean hasNewThreads() {
        return MANAGEMENT.getTotalStartedThreadCount() != started;
    }

    /** Returns false if a thread is running. The kernel may not know its name yet. */
    private boolean findThreads() {
        long count = MANAGEMENT.getTotalStartedThreadCount();
        own = all(root()).stream()
                .filter(thread -> !leftOver.contains(thread)
                        && NAME.matcher(thread.getName()).matches())
                .toList();
        String[] tasks = Objects.requireNonNullElse(TASKS.toFile().list(), new String[0]);
        if (own.stream().anyMatch(Threads::isRunnable)) {
            return false;
        }
        Stream.of(tasks).filter(knownTasks::add).forEach(this::watchIfOwn);
        started = count;
        return true;
    }

    private void watchIfOwn(String task) {
        try {
            if (NAME.matcher(Files.readString(TASKS.resolve(task).resolve("comm")))
                    .lookingAt()) {
                statuses.add(FileChannel.open(TASKS.resolve(task).resolve("stat")));
            }
        } catch (IOException ended) {
            knownTasks.remove(task);
        }
    }

    private long cpuTimeNs() {
        return own.stream()
                .mapToLong(thread -> MANAGEMENT.getThreadCpuTime(thread.threadId()))
                .sum();
    }

    /** To Java, a thread that was woken is waiting until it gets a processor. Linux knows better. Elsewhere, it gets a moment. */
    private boolean noneIsWoken() {
        if (statuses.isEmpty()) {
            LockSupport.parkNanos(500_000);
        }
        return List.copyOf(statuses).stream().allMatch(this::isAsleep);
    }

    private boolean isAsleep(FileChannel status) {
        try {
            int length = status.read(buffer.clear(), 0);
            String line = new String(buffer.array(), 0, length, StandardCharsets.US_ASCII);
            return line.charAt(line.lastIndexOf(')') + 2) == 'S';
        } catch (IOException ended) {
            close(status);
            return true;
        }
    }

    private void close(FileChannel status) {
        statuses.remove(status);
        try {
            status.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        List.copyOf(statuses).forEach(this::close);
    }
}
