package io.leasehold.file;

import io.leasehold.internal.Workers;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies subscribers of changes in directories. All leases of this process share one thread, which runs while any
 * directory is watched. A notification is only a hint, because network file systems don't report the changes of other
 * hosts.
 */
final class DirectoryWatcher {
    /** Not a record, because the first call of a record's {@code equals} is slow and would delay a hand-over. */
    private static final class Subscriber {
        private final Predicate<String> names;
        private final Runnable onChange;

        Subscriber(Predicate<String> names, Runnable onChange) {
            this.names = names;
            this.onChange = onChange;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryWatcher.class);

    private static @Nullable DirectoryWatcher shared;

    private final WatchService service;
    private final Map<WatchKey, List<Subscriber>> subscribers = new ConcurrentHashMap<>();

    private DirectoryWatcher(WatchService service) {
        this.service = service;
    }

    /** Runs the callback when a file with a matching name changes. Never runs it if the directory can't be watched. */
    static synchronized Closeable watch(Path directory, Predicate<String> names, Runnable onChange) {
        try {
            if (shared == null) {
                shared = start(directory.getFileSystem().newWatchService());
            }
            return shared.subscribe(directory, new Subscriber(names, onChange));
        } catch (IOException | UnsupportedOperationException e) {
            LOG.info("Can't watch {}; polling every renew interval instead", directory, e);
            if (shared != null) {
                shared.endIfUnused();
            }
            return () -> {};
        }
    }

    private static DirectoryWatcher start(WatchService service) throws IOException {
        DirectoryWatcher watcher = new DirectoryWatcher(service);
        Thread thread = new Thread(() -> Workers.repeat(watcher::watch), "lease-watcher");
        thread.setDaemon(true);
        try {
            thread.start();
        } catch (OutOfMemoryError e) {
            service.close();
            throw e;
        }
        return watcher;
    }

    private Closeable subscribe(Path directory, Subscriber subscriber) throws IOException {
        WatchKey key =
                directory.register(service, StandardWatchEventKinds.ENTRY_CREATE, StandardWatchEventKinds.ENTRY_MODIFY);
        subscribers.computeIfAbsent(key, k -> new CopyOnWriteArrayList<>()).add(subscriber);
        return () -> unsubscribe(this, key, subscriber);
    }

    private static synchronized void unsubscribe(DirectoryWatcher watcher, WatchKey key, Subscriber subscriber) {
        List<Subscriber> left = watcher.subscribers.get(key);
        if (left == null || !left.remove(subscriber)) {
            return;
        }
        if (left.isEmpty()) {
            watcher.subscribers.remove(key);
            key.cancel();
        }
        watcher.endIfUnused();
    }

    /** Stops the thread if no subscriber is left. The caller must hold the class's lock. */
    private void endIfUnused() {
        if (!subscribers.isEmpty()) {
            return;
        }
        shared = null;
        try {
            service.close();
        } catch (IOException e) {
            LOG.warn("Can't close an unused directory watch", e);
        }
    }

    /** Waits for a change and notifies the subscribers. Returns false if the service is closed. */
    private boolean watch() {
        try {
            notifySubscribers(service.take());
            return true;
        } catch (ClosedWatchServiceException e) {
            return false;
        } catch (InterruptedException e) {
            LOG.debug("Ignoring an interrupt, because all leases share this directory watcher", e);
            return true;
        }
    }

    private void notifySubscribers(WatchKey key) {
        try {
            List<WatchEvent<?>> events = key.pollEvents();
            for (Subscriber subscriber : subscribers.getOrDefault(key, List.of())) {
                if (events.stream().anyMatch(event -> concerns(event, subscriber))) {
                    notifySubscriber(subscriber);
                }
            }
        } finally {
            key.reset();
        }
    }

    /** Catches all failures, so that the other subscribers are still notified. */
    private static void notifySubscriber(Subscriber subscriber) {
        try {
            subscriber.onChange.run();
        } catch (RuntimeException | Error e) {
            LOG.warn("Can't handle a directory change notification; polling every renew interval continues", e);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private static boolean concerns(WatchEvent<?> event, Subscriber subscriber) {
        return event.kind() == StandardWatchEventKinds.OVERFLOW
                || (event.context() instanceof Path name && subscriber.names.test(name.toString()));
    }
}
