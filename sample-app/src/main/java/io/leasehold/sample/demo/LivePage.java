package io.leasehold.sample.demo;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.leasehold.spring.LeaderLifecycle;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Serves the lease page at one address for the whole run, with data from any replica that responds. */
final class LivePage {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final int OK = 200;
    private static final int UNAVAILABLE = 503;
    private static final Map<String, String> TYPES =
            Map.of("html", "text/html", "css", "text/css", "js", "text/javascript", "svg", "image/svg+xml");

    private final HttpClient client =
            HttpClient.newBuilder().connectTimeout(TIMEOUT).build();
    private final HttpServer server;
    /** The replicas take turns, so that the page reaches the leader. */
    private final Deque<URI> replicas;

    /** Serves the page as long as this process lives. */
    LivePage(List<URI> replicas) throws IOException {
        this.replicas = new ArrayDeque<>(replicas);
        this.server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/lease", exchange -> answer(exchange, "application/json", ask()));
        server.createContext("/lease/ui", LivePage::serveFile);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/lease/ui";
    }

    private static void serveFile(HttpExchange exchange) throws IOException {
        String requested = String.valueOf(exchange.getRequestURI().getQuery()).replace("file=", "");
        String extension = TYPES.containsKey(requested) ? requested : "html";
        try (InputStream file = LeaderLifecycle.class.getResourceAsStream("endpoint/lease." + extension)) {
            answer(
                    exchange,
                    TYPES.get(extension) + ";charset=UTF-8",
                    Objects.requireNonNull(file).readAllBytes());
        }
    }

    private static void answer(HttpExchange exchange, String type, byte[] body) throws IOException {
        try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", type);
            exchange.sendResponseHeaders(body.length == 0 ? UNAVAILABLE : OK, body.length == 0 ? -1 : body.length);
            exchange.getResponseBody().write(body);
        }
    }

    /** Returns the first successful response, or no bytes. */
    private byte[] ask() {
        for (int i = 0; i < replicas.size(); i++) {
            HttpRequest request =
                    HttpRequest.newBuilder(replicas.getFirst()).timeout(TIMEOUT).build();
            replicas.addLast(replicas.removeFirst());
            try {
                HttpResponse<byte[]> response = client.send(request, BodyHandlers.ofByteArray());
                if (response.statusCode() == OK) {
                    return response.body();
                }
            } catch (IOException e) {
                // It has been killed, or is frozen.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return new byte[0];
    }
}
