package io.leasehold.spring.internal.stream;

import io.leasehold.internal.InFlight;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a reading has to close when it ends. Thread-safe. */
final class Connections {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderStream.class);

    private final String description;
    private final LeaseRuntime runtime;
    private final InFlight closing;
    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private boolean closed;

    /** @param closing counts each connection while it is being closed */
    Connections(String description, LeaseRuntime runtime, InFlight closing) {
        this.description = description;
        this.runtime = runtime;
        this.closing = closing;
    }

    /** After {@link #closeAll()}, closes the connection at once and returns false. */
    boolean add(AutoCloseable connection) {
        synchronized (this) {
            if (!closed) {
                open.push(connection);
                return true;
            }
        }
        close(connection);
        return false;
    }

    /** Uses a thread for each: closing a reader can block until the socket below it is closed. */
    synchronized void closeAll() {
        closed = true;
        open.forEach(this::closeOnWorker);
        open.clear();
    }

    private void closeOnWorker(AutoCloseable connection) {
        closing.begin();
        Runnable task = () -> {
            try {
                close(connection);
            } finally {
                closing.end();
            }
        };
        if (!runtime.tryRun(task)) {
            task.run();
        }
    }

    private void close(AutoCloseable connection) {
        try {
            connection.close();
        } catch (Exception e) {
            LOG.debug("{}: a connection can't be closed", description, e);
        }
    }
}
