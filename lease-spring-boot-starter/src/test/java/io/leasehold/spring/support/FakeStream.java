package io.leasehold.spring.support;

import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderStream;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/** A source that stays silent. The test handles its events, and ends or breaks its connections. */
@NullMarked
public final class FakeStream implements LeaderStream {
    private record Connection(Reading reading, CompletableFuture<Boolean> ended) {}

    private final Map<Integer, Connection> open = new ConcurrentHashMap<>();
    private final Set<Integer> broken = ConcurrentHashMap.newKeySet();

    @Override
    public void read(Reading reading) throws Exception {
        Connection connection = new Connection(reading, new CompletableFuture<>());
        reading.closeOnStop(() -> {
            open.remove(reading.partition(), connection);
            connection.ended().complete(true);
        });
        open.put(reading.partition(), connection);
        if (!broken.contains(reading.partition())) {
            connection.ended().get();
        }
        if (broken.contains(reading.partition())) {
            throw new IOException("Connection refused");
        }
    }

    /** Waits until the partition has a connection. */
    public Reading reading(int partition) {
        return connection(partition).reading();
    }

    /** Ends the connection without an exception. */
    public void disconnect(int partition) {
        connection(partition).ended().complete(true);
    }

    /** Makes the connection fail, and each further one until {@link #heal()}. */
    public void fail(int partition) {
        Connection connection = connection(partition);
        broken.add(partition);
        connection.ended().complete(true);
    }

    public void heal() {
        broken.clear();
    }

    private Connection connection(int partition) {
        return await().until(
                        () -> open.get(partition),
                        found -> Objects.nonNull(found) && !found.ended().isDone());
    }
}
