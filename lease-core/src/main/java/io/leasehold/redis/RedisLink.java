package io.leasehold.redis;

import io.leasehold.internal.SuspendableClient;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.api.StatefulConnection;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A connection that all leases share. It opens on first use, and closes after a timeout. All other pending commands
 * then fail too, and aren't sent again.
 *
 * @param <C> the type of the connection
 */
final class RedisLink<C extends StatefulConnection<?, ?>> {
    private final SuspendableClient<RedisClient> clients;
    private final Function<RedisClient, CompletableFuture<C>> connecting;
    private final Duration timeout;
    private final Runnable onDrop;
    private @Nullable CompletableFuture<C> current;

    /**
     * @param onDrop called when a connection is dropped
     */
    RedisLink(
            SuspendableClient<RedisClient> clients,
            Function<RedisClient, CompletableFuture<C>> connecting,
            Duration timeout,
            Runnable onDrop) {
        this.clients = clients;
        this.connecting = connecting;
        this.timeout = timeout;
        this.onDrop = onDrop;
    }

    /** Sends one command and waits for its answer. */
    <T> T execute(Function<C, RedisFuture<T>> command) throws RedisFailure {
        var use = clients.use();
        try (use) {
            return send(command);
        }
    }

    private <T> T send(Function<C, RedisFuture<T>> command) throws RedisFailure {
        CompletableFuture<C> connection = connect();
        RedisFuture<T> sent = null;
        try {
            sent = command.apply(await(connection));
            return await(sent);
        } catch (ExecutionException | TimeoutException | CancellationException e) {
            if (!leavesConnectionUsable(e)) {
                drop(connection);
            }
            throw sent == null ? RedisFailure.describeConnecting(e, timeout) : RedisFailure.describe(e, timeout);
        } catch (InterruptedException e) {
            if (sent != null) {
                sent.cancel(true);
            }
            Thread.currentThread().interrupt();
            throw new RedisFailure("interrupted while waiting for the response", e);
        }
    }

    /** Returns the connection, which may still be opening. Replaces a lost connection. Doesn't block. */
    synchronized CompletableFuture<C> connect() throws RedisFailure {
        try {
            if (current != null && isLost(current)) {
                drop(current);
            }
            if (current == null) {
                current = connecting.apply(clients.get());
            }
            return current;
        } catch (RuntimeException e) {
            throw RedisFailure.describe(e, timeout);
        }
    }

    /** Runs the callback as soon as the current connection is open, if there is one. Doesn't block. */
    synchronized void ifConnected(Consumer<C> use) {
        if (current != null) {
            Future<Void> unused = current.thenAccept(use);
        }
    }

    /** Throws if the thread is interrupted, even if the reply has arrived. */
    private <T> T await(Future<T> future) throws ExecutionException, TimeoutException, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return future.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    private static boolean isLost(CompletableFuture<? extends StatefulConnection<?, ?>> connection) {
        if (!connection.isDone()) {
            return false;
        }
        try {
            return !connection.join().isOpen();
        } catch (RuntimeException e) {
            return true;
        }
    }

    /** Discards a connection that its client has already closed. Lettuce would warn about a second close. */
    synchronized void forget() {
        current = null;
    }

    /** Closes the current connection, if there is one. */
    synchronized void drop() {
        if (current != null) {
            drop(current);
        }
    }

    /** Closes the connection, even if it is still opening. */
    @SuppressWarnings("ReferenceEquality")
    private synchronized void drop(CompletableFuture<C> connection) {
        if (current == connection) {
            current = null;
            onDrop.run();
        }
        Future<Void> unusedEnd = connection.thenAccept(made -> {
            Future<Void> unused = made.closeAsync();
        });
    }

    private static boolean leavesConnectionUsable(Exception failure) {
        return failure.getCause() instanceof RedisCommandExecutionException refused
                && !RedisRefusal.in(String.valueOf(refused.getMessage()))
                        .map(RedisRefusal::needsReconnect)
                        .orElse(false);
    }
}
