package io.leasehold.sample.salesforce;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.grpc.Metadata;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;

/** The org's token endpoint on 127.0.0.1, and its sessions. Each token begins with the fixed one. Thread-safe. */
final class FakeLogin implements AutoCloseable {
    static final String AUTH_ERROR = "sfdc.platform.eventbus.grpc.service.auth.error";

    /** The part of the secret that looks the same in a form. */
    static final String SECRET_PART = "consumer-secret";

    static final String SECRET = SECRET_PART + "+&=%";

    private final HttpServer server;
    private final List<String> tokens = new ArrayList<>(List.of(FakeSalesforce.TOKEN));
    private final Queue<HttpHandler> faults = new ArrayDeque<>();
    private int firstValid;
    private int requests;

    FakeLogin() {
        try {
            server =
                    HttpServer.create(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.createContext("/", this::handle);
        server.start();
    }

    /** These replace the fixed token. */
    Map<String, Object> properties() {
        return Map.of(
                "salesforce.instance-url",
                "http://127.0.0.1:" + server.getAddress().getPort() + "/",
                "salesforce.access-token",
                "",
                "salesforce.client-id",
                "consumer-key",
                "salesforce.client-secret",
                SECRET);
    }

    synchronized boolean isKnown(Metadata headers) {
        return tokens.contains(headers.get(Wire.key("accesstoken")))
                && "https://org.invalid".equals(headers.get(Wire.key("instanceurl")))
                && "00Dfake".equals(headers.get(Wire.key("tenantid")));
    }

    synchronized boolean isValid(Metadata headers) {
        return isKnown(headers) && tokens.indexOf(headers.get(Wire.key("accesstoken"))) >= firstValid;
    }

    /** Leaves open calls alone. */
    synchronized void expireTokens() {
        firstValid = tokens.size();
    }

    synchronized void answerNextRequest(HttpHandler fault) {
        faults.add(fault);
    }

    synchronized int requests() {
        return requests;
    }

    private synchronized void handle(HttpExchange exchange) throws IOException {
        requests++;
        Set<String> form = Arrays.stream(new String(exchange.getRequestBody().readAllBytes(), UTF_8).split("&"))
                .map(field -> URLDecoder.decode(field, UTF_8))
                .collect(Collectors.toSet());
        if (!faults.isEmpty()) {
            faults.remove().handle(exchange);
        } else if (!(exchange.getRequestMethod() + " " + exchange.getRequestURI()).equals("POST /services/oauth2/token")
                || !"application/x-www-form-urlencoded"
                        .equals(exchange.getRequestHeaders().getFirst("Content-Type"))
                || !form.contains("grant_type=client_credentials")) {
            send(
                    exchange,
                    400,
                    "{\"error\":\"unsupported_grant_type\",\"error_description\":\"grant type not supported\"}");
        } else if (!form.containsAll(List.of("client_id=consumer-key", "client_secret=" + SECRET))) {
            send(exchange, 400, "{\"error\":\"invalid_client\",\"error_description\":\"invalid client credentials\"}");
        } else {
            String token = FakeSalesforce.TOKEN + tokens.size();
            tokens.add(token);
            // The answer has no expires_in and no refresh token.
            send(exchange, 200, """
                    {"access_token":"%s","signature":"c2ln","scope":"api","instance_url":"https://org.invalid",
                     "id":"https://org.invalid/id/00Dfake/005fake","token_type":"Bearer","issued_at":"1700000000000"}
                    """.formatted(token));
        }
    }

    static void send(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
