package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.manual.EventServer.Client;
import java.io.IOException;
import java.net.URI;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/** Serves the numbers from 1 as server-sent events of 200 bytes, as fast as each client reads. After the last, it is silent. */
public final class NumberFeed implements AutoCloseable {
    private static final int EVENT_BYTES = 200;

    private final EventServer server = new EventServer();
    private final AtomicLong sent = new AtomicLong();
    private final long last;

    public NumberFeed(long last) {
        this.last = last;
        listen();
    }

    /** The manual's recipe for server-sent events, as a reader of such a feed. */
    public static LeaderStream reader(URI feed, LongConsumer work) {
        return new OrderEvents(feed, data -> work.accept(Long.parseLong(data.strip())));
    }

    public URI uri() {
        return server.uri();
    }

    /** How many events the sockets have taken. */
    long sent() {
        return sent.get();
    }

    private void listen() {
        Thread thread = new Thread(this::serve, "number-feed");
        thread.setDaemon(true);
        thread.start();
    }

    private void serve() {
        try (Client client = acceptAndListenAgain()) {
            client.answerInChunks();
            for (long number = client.lastEventId().map(Long::parseLong).orElse(0L) + 1; number <= last; number++) {
                String fields = "id: " + number + "\ndata: " + number;
                client.send(fields + " ".repeat(EVENT_BYTES - fields.length() - 2) + "\n\n");
                sent.incrementAndGet();
            }
            boolean unused = client.isClosedByClient();
        } catch (IOException e) {
            // The client has gone, or the feed is closed.
        }
    }

    private Client acceptAndListenAgain() throws IOException {
        try {
            return server.accept();
        } finally {
            if (server.isOpen()) {
                listen();
            }
        }
    }

    /** The threads of the connections end when their clients close them. */
    @Override
    public void close() throws IOException {
        server.close();
    }
}
