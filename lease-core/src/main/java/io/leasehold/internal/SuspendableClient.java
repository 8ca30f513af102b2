package io.leasehold.internal;

import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Owns a server's client. While suspended, it has a client only as long as a call or a watch uses one. So a suspension
 * leaves no connection open. Calls still work, but each may have to wait for a new client. Thread-safe.
 *
 * @param <C> the type of the client
 */
public final class SuspendableClient<C> {
    private final Supplier<C> factory;
    private final Consumer<C> shutdown;
    private volatile @Nullable C client;
    private int uses;
    private boolean suspended;
    private boolean closed;

    /** Creates the first client at once, so that wrong settings fail here. */
    public SuspendableClient(Supplier<C> factory, Consumer<C> shutdown) {
        this.factory = factory;
        this.shutdown = shutdown;
        this.client = factory.get();
    }

    /** Keeps the client open until the result is closed. */
    public synchronized Use use() {
        createIfMissing();
        uses++;
        return new Use();
    }

    /** The client, for a caller that has a {@link Use}. Never blocks. */
    public C get() {
        C current = client;
        if (current == null) {
            throw new IllegalStateException("The store is suspended or closed");
        }
        return current;
    }

    /** Shuts the client down now, or after its last use. */
    public synchronized void suspend() {
        suspended = true;
        shutDownIfUnused();
    }

    /** Creates the client here, so that this doesn't count against the timeout of a call. */
    public synchronized void resume() {
        suspended = false;
        createIfMissing();
    }

    /** Shuts the client down even if it is in use. */
    public synchronized void close() {
        closed = true;
        if (client != null) {
            shutdown.accept(client);
        }
    }

    private void createIfMissing() {
        if (client == null && !closed) {
            client = factory.get();
        }
    }

    private void shutDownIfUnused() {
        C unused = client;
        if (suspended && uses == 0 && unused != null) {
            client = null;
            shutdown.accept(unused);
        }
    }

    /** One call or watch. Closing it again has no effect. */
    public final class Use implements AutoCloseable {
        private boolean ended;

        private Use() {}

        public C client() {
            return get();
        }

        @Override
        public void close() {
            synchronized (SuspendableClient.this) {
                if (!ended) {
                    ended = true;
                    uses--;
                    shutDownIfUnused();
                }
            }
        }
    }
}
