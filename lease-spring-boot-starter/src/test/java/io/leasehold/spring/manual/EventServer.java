package io.leasehold.spring.manual;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A server of server-sent events on a loopback port. It sends only the bytes that its caller gives it. */
final class EventServer implements AutoCloseable {
    private static final String LAST_EVENT_ID = "Last-Event-ID: ";

    private final ServerSocket listener;

    EventServer() {
        try {
            listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    URI uri() {
        return URI.create("http://localhost:" + listener.getLocalPort() + "/orders");
    }

    boolean isOpen() {
        return !listener.isClosed();
    }

    /** Waits for the next request. */
    Client accept() throws IOException {
        return new Client(listener.accept());
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }

    /** One request and its response. Closing it drops the connection. */
    static final class Client implements AutoCloseable {
        /** Only ends a test that hangs. */
        private static final int TIMEOUT_MS = 60_000;

        private final Socket socket;
        private final BufferedReader request;
        private @Nullable String lastEventId;
        private boolean chunked;

        private Client(Socket socket) throws IOException {
            this.socket = socket;
            socket.setSoTimeout(TIMEOUT_MS);
            request = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
            for (String line = request.readLine(); line != null && !line.isEmpty(); line = request.readLine()) {
                if (line.startsWith(LAST_EVENT_ID)) {
                    lastEventId = line.substring(LAST_EVENT_ID.length());
                }
            }
        }

        Optional<String> lastEventId() {
            return Optional.ofNullable(lastEventId);
        }

        /** Begins a body without chunks, so that a dropped connection looks like its regular end. */
        Client answer(int status, String type) throws IOException {
            return send("HTTP/1.1 " + status + " \r\nContent-Type: " + type + "\r\nConnection: close\r\n\r\n");
        }

        /** Begins a body in chunks, so that a dropped connection is an error. */
        Client answerInChunks() throws IOException {
            send("HTTP/1.1 200 \r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n");
            chunked = true;
            return this;
        }

        Client send(String text) throws IOException {
            return send(
                    chunked ? "%x\r\n%s\r\n".formatted(text.getBytes(UTF_8).length, text) : text, Integer.MAX_VALUE);
        }

        /** Sends no more than the first bytes of the text. */
        Client send(String text, int limit) throws IOException {
            byte[] bytes = text.getBytes(UTF_8);
            socket.getOutputStream().write(bytes, 0, Math.min(limit, bytes.length));
            return this;
        }

        /** Waits until the client has closed the connection. */
        boolean isClosedByClient() throws IOException {
            try {
                return request.read() < 0;
            } catch (SocketException reset) {
                return true;
            }
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
