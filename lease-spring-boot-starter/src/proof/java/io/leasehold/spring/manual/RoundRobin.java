package io.leasehold.spring.manual;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/** A load balancer that gives each connection to the next local port, and can lose an answer. */
@NullMarked
final class RoundRobin implements AutoCloseable {
    final List<Integer> ports = new CopyOnWriteArrayList<>();

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicBoolean loses = new AtomicBoolean();

    RoundRobin() throws IOException {
        Future<?> unused = threads.submit(() -> {
            for (int turn = 0; ; turn++) {
                Socket client = server.accept();
                Socket instance = new Socket(server.getInetAddress(), ports.get(turn % ports.size()));
                threads.execute(() -> copy(client, instance));
                threads.execute(() -> copy(instance, client));
            }
        });
    }

    String url() {
        return "http://localhost:" + server.getLocalPort();
    }

    void loseNextSuccess() {
        loses.set(true);
    }

    private void copy(Socket from, Socket to) {
        try (from;
                to) {
            byte[] start = from.getInputStream().readNBytes(10);
            if (!(new String(start, StandardCharsets.UTF_8).equals("HTTP/1.1 2") && loses.getAndSet(false))) {
                to.getOutputStream().write(start);
                from.getInputStream().transferTo(to.getOutputStream());
            }
        } catch (IOException expected) {
            // The other direction has closed the sockets.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        threads.shutdown();
    }
}
