package io.leasehold.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasehold.internal.Workers;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Makes a real server refuse what other vendors refuse: quotes in If-Match, like Ceph, and a prefix without a slash at its end,
 * like a directory bucket. It also answers every third write with 409.
 */
public final class VendorProxy implements AutoCloseable {
    private static final Pattern QUOTED_ETAG = Pattern.compile("(?im)^If-Match: \"");
    private static final Pattern PARTIAL_PREFIX = Pattern.compile("^GET \\S*[?&]prefix=[^& ]+(?<!%2F)[& ]");

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final AtomicInteger writes = new AtomicInteger();
    private final int target;

    /** @param target the server's port on the loopback address */
    public VendorProxy(int target) throws IOException {
        this.target = target;
        inBackground(() -> {
            while (true) {
                Socket client = listener.accept();
                sockets.add(client);
                inBackground(() -> serve(client));
            }
        });
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** A task ends with an exception when its socket is closed. */
    private static void inBackground(Callable<Long> task) {
        Future<Long> unused = Workers.SHARED.submit(task);
    }

    /** Serves one request. The signature doesn't cover the header Connection. */
    private long serve(Socket client) throws IOException {
        try (client) {
            String head = readHead(client.getInputStream());
            String refusal = refusal(head);
            if (refusal != null) {
                client.getOutputStream().write(refusal.getBytes(ISO_8859_1));
                return client.getInputStream().transferTo(OutputStream.nullOutputStream());
            }
            try (Socket server = new Socket(InetAddress.getLoopbackAddress(), target)) {
                String closing = head.replaceAll("(?i)\r\nConnection: [^\r]*", "")
                        .replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n");
                server.getOutputStream().write(closing.getBytes(ISO_8859_1));
                inBackground(() -> client.getInputStream().transferTo(server.getOutputStream()));
                return server.getInputStream().transferTo(client.getOutputStream());
            }
        } finally {
            sockets.remove(client);
        }
    }

    private static String readHead(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", Math.max(0, head.length() - 4)) < 0) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
            head.append((char) next);
        }
        return head.toString();
    }

    private @Nullable String refusal(String head) {
        if (head.startsWith("PUT ") && writes.incrementAndGet() % 3 == 0) {
            return error(409, "ConditionalRequestConflict");
        }
        if (QUOTED_ETAG.matcher(head).find()) {
            return error(412, "PreconditionFailed");
        }
        return PARTIAL_PREFIX.matcher(head).find() ? error(400, "InvalidRequest") : null;
    }

    private static String error(int status, String code) {
        String body = "<Error><Code>" + code + "</Code><Message>Refused</Message></Error>";
        return "HTTP/1.1 " + status + " Refused\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n\r\n"
                + body;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
