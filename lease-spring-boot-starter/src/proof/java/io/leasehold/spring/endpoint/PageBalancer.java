package io.leasehold.spring.endpoint;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** A round-robin load balancer in front of local ports. It answers 502 for an instance that is down. */
@NullMarked
final class PageBalancer implements AutoCloseable {
    /** Stands for the port of an instance that is down. */
    static final int DOWN = 0;

    volatile List<Integer> ports = List.of(DOWN);

    /** Whether a connection stays with its instance, as with a Kubernetes service. */
    volatile boolean pins;

    volatile UnaryOperator<String> editJson = json -> json;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Map<InetSocketAddress, Integer> pinned = new HashMap<>();
    private final HttpServer server;
    private int turn;

    PageBalancer() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::forward);
        server.start();
    }

    String page() {
        return "http://localhost:" + server.getAddress().getPort() + "/actuator/lease/ui";
    }

    private int next() {
        List<Integer> all = ports;
        return all.get(turn++ % all.size());
    }

    private void forward(HttpExchange exchange) throws IOException {
        int port = pins ? pinned.computeIfAbsent(exchange.getRemoteAddress(), client -> next()) : next();
        try (exchange) {
            if (port == DOWN) {
                exchange.sendResponseHeaders(502, -1);
                return;
            }
            URI uri = URI.create("http://localhost:" + port + exchange.getRequestURI());
            HttpResponse<String> response =
                    client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
            for (String name : List.of("Content-Type", "Connection")) {
                response.headers()
                        .firstValue(name)
                        .ifPresent(value -> exchange.getResponseHeaders().set(name, value));
            }
            String text = uri.getPath().endsWith("/lease") ? editJson.apply(response.body()) : response.body();
            byte[] body = text.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(response.statusCode(), body.length);
            exchange.getResponseBody().write(body);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
