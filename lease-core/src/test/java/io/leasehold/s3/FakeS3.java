package io.leasehold.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.utils.Md5Utils;

/** One bucket in memory, on the loopback address. Its ETags aren't hashes, as with SSE-KMS. It misbehaves on request. */
public final class FakeS3 implements AutoCloseable {
    public static final String BUCKET = "leases";
    static final int PAGE = 2;
    static final String CHECKSUM_REQUIRED =
            "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests with Object Lock parameters";

    /** A way to get conditional writes wrong. */
    public enum Defect {
        IGNORES_IF_NONE_MATCH,
        IGNORES_A_WRONG_ETAG,
        CREATES_IN_SPITE_OF_IF_MATCH,
        /** Compares the ETag before it takes its lock, so two concurrent writes of one version both succeed. */
        COMPARES_BEFORE_IT_LOCKS,
        REFUSES_EVERY_IF_MATCH,
        SENDS_NO_ETAG
    }

    /** A peculiarity of a vendor that Leasehold works around. */
    public enum Quirk {
        /** Ceph: the ETag has quotes, but If-Match must have none. */
        WANTS_BARE_ETAGS,
        /** A directory bucket lists only prefixes that end in a slash, and not in ascending order. */
        LISTS_DIRECTORIES,
        /** A policy with a condition on {@code s3:prefix} that allows only the names of one lease. */
        DENIES_DIRECTORIES,
        /** Object Lock with a default retention: a write needs a checksum. */
        LOCKS_OBJECTS,
        /** A directory bucket refuses {@code Content-MD5}. */
        REFUSES_MD5
    }

    private record Stored(String text, String etag) {}

    private record Reply(int status, String body, @Nullable String etag) {
        static Reply error(int status, String code) {
            return error(status, code, "Refused");
        }

        static Reply error(int status, String code, String message) {
            return new Reply(
                    status, "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>", null);
        }
    }

    private record Fault(Predicate<String> applies, Reply reply, boolean afterStoring) {}

    private final HttpServer server;
    private final Map<String, Stored> objects = new TreeMap<>();
    private final Set<Defect> defects = EnumSet.noneOf(Defect.class);
    private final Set<Quirk> quirks = EnumSet.noneOf(Quirk.class);
    private final List<String> requests = new ArrayList<>();
    private final List<S3Client> clients = new ArrayList<>();
    private @Nullable Fault fault;
    private @Nullable String lastMatch;
    private Consumer<String> beforeRequest = request -> {};

    public FakeS3() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.createContext("/", this::handle);
        server.start();
    }

    public String endpoint() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** A client with dummy credentials and the SDK's default retries. */
    public S3ClientBuilder clientBuilder() {
        return S3Client.builder()
                .endpointOverride(URI.create(endpoint()))
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("dummy", "dummy")));
    }

    /** Stores without a prefix. Their client is closed with this server. */
    S3Stores stores() {
        return stores(clientBuilder(), Duration.ofMinutes(1));
    }

    synchronized S3Stores stores(S3ClientBuilder builder, Duration timeout) {
        S3Client client = builder.build();
        clients.add(client);
        return S3Stores.of(client, new S3Stores.Options(BUCKET, "", timeout));
    }

    public synchronized void have(Defect defect) {
        defects.add(defect);
    }

    public synchronized void have(Quirk quirk) {
        quirks.add(quirk);
    }

    /** The action is given each request, such as {@code PUT leases/orders}, and may change this server before it answers. */
    synchronized void beforeEachRequest(Consumer<String> action) {
        beforeRequest = action;
    }

    /** Answers the requests that begin with a text, such as {@code PUT leases/}, with an error. */
    public synchronized void refuse(String start, int status, String code) {
        fault = new Fault(request -> request.startsWith(start), Reply.error(status, code), false);
    }

    synchronized void refuse(String start, int status, String code, String message) {
        fault = new Fault(request -> request.startsWith(start), Reply.error(status, code, message), false);
    }

    /** Executes the next write, but answers it with an error. */
    synchronized void storeNextWriteAndAnswer(int status, String code) {
        fault = new Fault(request -> request.startsWith("PUT "), Reply.error(status, code), true);
    }

    public synchronized void heal() {
        fault = null;
        defects.clear();
    }

    /** The requests since the last call, such as {@code GET leases/orders}. */
    public synchronized List<String> takeRequests() {
        List<String> taken = List.copyOf(requests);
        requests.clear();
        return taken;
    }

    public synchronized List<String> keys() {
        return List.copyOf(objects.keySet());
    }

    synchronized String text(String key) {
        return read(key).body();
    }

    synchronized void put(String key, String text) {
        objects.put(key, new Stored(text, "\"" + UUID.randomUUID() + "\""));
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            Reply reply = answer(exchange, body);
            if (reply.etag() != null) {
                exchange.getResponseHeaders().set("ETag", reply.etag());
            }
            byte[] bytes = reply.body().getBytes(UTF_8);
            // Avoids the 40 ms that a reused connection waits for a delayed acknowledgement.
            exchange.getResponseHeaders().set("Connection", "close");
            exchange.sendResponseHeaders(reply.status(), bytes.length == 0 ? -1 : bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }

    private synchronized Reply answer(HttpExchange exchange, String body) {
        String key = exchange.getRequestURI().getPath().replaceFirst("/" + BUCKET + "/?", "");
        String method = key.isEmpty() ? "LIST" : exchange.getRequestMethod();
        String request = method + " " + key;
        requests.add(request);
        beforeRequest.accept(request);
        Fault due = fault != null && fault.applies().test(request) ? fault : null;
        if (due != null && !due.afterStoring()) {
            return due.reply();
        }
        Reply reply = switch (method) {
            case "LIST" -> list(exchange.getRequestURI());
            case "GET" -> read(key);
            case "PUT" -> write(key, exchange.getRequestHeaders(), body);
            default -> Reply.error(405, "MethodNotAllowed");
        };
        if (due != null) {
            fault = null;
            return due.reply();
        }
        return defects.contains(Defect.SENDS_NO_ETAG) ? new Reply(reply.status(), reply.body(), null) : reply;
    }

    private Reply read(String key) {
        Stored stored = objects.get(key);
        return stored == null ? Reply.error(404, "NoSuchKey") : new Reply(200, stored.text(), stored.etag());
    }

    private Reply write(String key, Headers headers, String body) {
        String text = headers.containsKey("x-amz-decoded-content-length") ? unchunked(body) : body;
        Reply badChecksum = checkChecksum(headers, text);
        if (badChecksum != null) {
            return badChecksum;
        }
        Stored stored = objects.get(key);
        String ifMatch = headers.getFirst("If-Match");
        if (ifMatch != null && stored == null && !defects.contains(Defect.CREATES_IN_SPITE_OF_IF_MATCH)) {
            return Reply.error(404, "NoSuchKey");
        }
        boolean overtaken =
                defects.contains(Defect.COMPARES_BEFORE_IT_LOCKS) && ifMatch != null && ifMatch.equals(lastMatch);
        if (stored != null && !overtaken && refuses(stored, ifMatch, headers.containsKey("If-None-Match"))) {
            return Reply.error(412, "PreconditionFailed");
        }
        lastMatch = ifMatch;
        put(key, text);
        return new Reply(200, "", read(key).etag());
    }

    private @Nullable Reply checkChecksum(Headers headers, String text) {
        String md5 = headers.getFirst("Content-MD5");
        if (md5 == null) {
            return quirks.contains(Quirk.LOCKS_OBJECTS) && !headers.containsKey("x-amz-sdk-checksum-algorithm")
                    ? Reply.error(400, "InvalidRequest", CHECKSUM_REQUIRED)
                    : null;
        }
        if (quirks.contains(Quirk.REFUSES_MD5)) {
            return Reply.error(501, "NotImplemented", "This bucket does not support Content Md5 header.");
        }
        return md5.equals(Md5Utils.md5AsBase64(text.getBytes(UTF_8))) ? null : Reply.error(400, "BadDigest");
    }

    private boolean refuses(Stored stored, @Nullable String ifMatch, boolean ifNoneMatch) {
        if (ifMatch == null) {
            return ifNoneMatch && !defects.contains(Defect.IGNORES_IF_NONE_MATCH);
        }
        boolean bare = quirks.contains(Quirk.WANTS_BARE_ETAGS);
        String etag = bare ? stored.etag().replace("\"", "") : stored.etag();
        return defects.contains(Defect.REFUSES_EVERY_IF_MATCH)
                || (bare && ifMatch.startsWith("\""))
                || (!ifMatch.equals(etag) && !defects.contains(Defect.IGNORES_A_WRONG_ETAG));
    }

    /** Decodes {@code aws-chunked} for ASCII contents. */
    private static String unchunked(String body) {
        StringBuilder text = new StringBuilder();
        int position = 0;
        while (true) {
            int start = body.indexOf("\r\n", position) + 2;
            int length = Integer.parseInt(body.substring(position, start - 2).replaceFirst(";.*", ""), 16);
            if (length == 0) {
                return text.toString();
            }
            text.append(body, start, start + length);
            position = start + length + 2;
        }
    }

    private Reply list(URI uri) {
        Map<String, String> query = new HashMap<>();
        Stream.of(uri.getQuery().split("&", -1))
                .map(parameter -> parameter.split("=", 2))
                .forEach(pair -> query.put(pair[0], pair[1]));
        String prefix = query.getOrDefault("prefix", "");
        String after = query.get("continuation-token");
        if (quirks.contains(Quirk.DENIES_DIRECTORIES) && prefix.endsWith("/")) {
            return Reply.error(403, "AccessDenied");
        }
        boolean directories = quirks.contains(Quirk.LISTS_DIRECTORIES);
        if (directories && !prefix.isEmpty() && !prefix.endsWith("/")) {
            return Reply.error(400, "InvalidRequest");
        }
        Comparator<String> order = directories ? Comparator.reverseOrder() : Comparator.naturalOrder();
        List<String> rest = objects.keySet().stream()
                .filter(key -> key.startsWith(prefix) && (after == null || order.compare(key, after) > 0))
                .sorted(order)
                .toList();
        String next = rest.size() > PAGE
                ? "<IsTruncated>true</IsTruncated><NextContinuationToken>" + rest.get(PAGE - 1)
                        + "</NextContinuationToken>"
                : "<IsTruncated>false</IsTruncated>";
        String contents = rest.stream()
                .limit(PAGE)
                .map(key -> "<Contents><Key>" + key + "</Key></Contents>")
                .collect(Collectors.joining());
        return new Reply(200, "<ListBucketResult>" + next + contents + "</ListBucketResult>", null);
    }

    @Override
    public void close() {
        server.stop(0);
        clients.forEach(S3Client::close);
    }
}
