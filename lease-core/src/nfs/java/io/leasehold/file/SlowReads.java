package io.leasehold.file;

import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Opens file stores that, on request, pause between opening and reading a term's file. The leader replaces the file
 * meanwhile, so the NFS server reports a stale handle. Without the pause, that is too rare for a test.
 */
public final class SlowReads {
    /** A read that the client's cache serves doesn't reach the server. */
    private static final int ATTEMPTS = 3;

    private final FileOperations system = new SystemFiles(FileStores.Options.DEFAULTS);
    private final AtomicInteger remaining = new AtomicInteger();
    private final AtomicInteger staleHandles = new AtomicInteger();
    private final Duration pause;

    public SlowReads(Duration pause) {
        this.pause = pause;
    }

    public LeaseStore lease(Path path, String name) {
        return new FileLeaseStore(directory(path, EpochDirectory.Kind.LEASE, name), true);
    }

    public StateStore state(Path path, String name) {
        return new FileStateStore(directory(path, EpochDirectory.Kind.STATE, name), true);
    }

    /** Repeats the step until a read has hit a stale handle or the attempts are used up. Returns whether one has. */
    public boolean provokeStaleHandle(Runnable step) {
        int before = staleHandles.get();
        remaining.set(ATTEMPTS);
        while (remaining.get() > 0) {
            step.run();
        }
        return staleHandles.get() > before;
    }

    private EpochDirectory directory(Path path, EpochDirectory.Kind kind, String name) {
        FileOperations files = (FileOperations) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {FileOperations.class},
                (proxy, method, args) -> invoke(method, args));
        return FileStores.directory(path, kind, name, FileStores.Options.DEFAULTS, files);
    }

    private @Nullable Object invoke(Method method, Object[] args) throws Throwable {
        if (remaining.get() > 0
                && method.getName().equals("read")
                && args[0] instanceof Path file
                && String.valueOf(file.getFileName()).startsWith("term-")) {
            return readSlowly(file);
        }
        try {
            return method.invoke(system, args);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private byte[] readSlowly(Path file) throws IOException, InterruptedException {
        try (InputStream in = Files.newInputStream(file)) {
            Thread.sleep(pause.toMillis());
            return in.readAllBytes();
        } catch (IOException e) {
            if (e.toString().contains("Stale file handle")) {
                staleHandles.incrementAndGet();
                remaining.set(0);
            }
            throw e;
        } finally {
            remaining.decrementAndGet();
        }
    }
}
