package io.leasehold.sample.salesforce;

import com.google.protobuf.ByteString;
import com.google.protobuf.DynamicMessage;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One topic of the Pub/Sub API on 127.0.0.1. Events are numbered from 1. It ends a call that breaks a rule. Thread-safe. */
final class FakeSalesforce implements AutoCloseable {
    static final String TOKEN = "00Dfake!secret-token";
    static final String CONTENT = "confidential";
    static final String CORRUPTED = "sfdc.platform.eventbus.grpc.subscription.fetch.replayid.corrupted";
    private static final String TOPIC = "/event/Order__e";
    private static final int WINDOW = 100;
    private static final int BATCH = 30;

    private record Refusal(Status status, @Nullable String code) {}

    final FakeLogin login = new FakeLogin();
    final FakeSchemas schemas = new FakeSchemas(login);

    private final Server server;
    private final Map<Integer, DynamicMessage> special = new HashMap<>();
    private final List<Subscription> open = new ArrayList<>();
    private final List<String> starts = new ArrayList<>();
    private final List<List<Integer>> batches = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final Queue<Refusal> refusals = new ArrayDeque<>();
    private IntSupplier committed = () -> Integer.MAX_VALUE;
    private int padding;
    private int published;
    private int expired;
    private int cancelled;

    FakeSalesforce() {
        try {
            server = NettyServerBuilder.forAddress(
                            new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), 0))
                    .addService(ServerServiceDefinition.builder("eventbus.v1.PubSub")
                            .addMethod(Wire.SUBSCRIBE, (call, headers) -> {
                                call.request(Integer.MAX_VALUE);
                                call.sendHeaders(new Metadata());
                                return new Subscription(call, headers);
                            })
                            .addMethod(Wire.GET_SCHEMA, schemas)
                            .build())
                    .build()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Map<String, Object> properties() {
        return Map.of(
                "salesforce.endpoint",
                "127.0.0.1:" + server.getPort(),
                "salesforce.plaintext",
                "true",
                "salesforce.topic",
                TOPIC,
                "salesforce.instance-url",
                "https://org.invalid",
                "salesforce.tenant-id",
                "00Dfake",
                "salesforce.access-token",
                TOKEN);
    }

    /** Replay ids are in no order, and aren't valid UTF-8. */
    private static ByteString replayId(int number) {
        return ByteString.copyFrom(ByteBuffer.allocate(5)
                .put((byte) 0xff)
                .putInt(Integer.reverse(number))
                .array());
    }

    static String position(int number) {
        return Base64.getEncoder().encodeToString(replayId(number).toByteArray());
    }

    synchronized byte[] payload(int number) {
        return FakeSchemas.encode(FakeSchemas.ORDER, json(number, "{\"string\":\"%s\"}"));
    }

    /** What the subscriber should store for an event. */
    synchronized String json(int number) {
        return json(number, "\"%s\"");
    }

    private String json(int number, String note) {
        return "{\"Number__c\":" + number + ",\"Note__c\":" + note.formatted(CONTENT + " ".repeat(padding)) + "}";
    }

    /** Makes the payloads at least this long. */
    synchronized void setPayloadSize(int bytes) {
        padding = bytes;
    }

    static List<String> ids(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(n -> "event " + n).toList();
    }

    synchronized void publish(int count) {
        published += count;
        open.forEach(Subscription::deliver);
    }

    synchronized void publish(String schemaId, byte[] payload) {
        special.put(published + 1, event(published + 1, schemaId, payload));
        publish(1);
    }

    /** Ends the open calls as Salesforce does after a session has expired. */
    synchronized void expireSessions() {
        login.expireTokens();
        List.copyOf(open).forEach(subscription -> subscription.end(Status.UNAUTHENTICATED, FakeLogin.AUTH_ERROR));
    }

    /** Sends an empty response whose replay id is new. Its number belongs to no event. */
    synchronized void keepAlive() {
        published++;
        for (Subscription subscription : open) {
            subscription.last = published;
            subscription.send(List.of(), replayId(published));
        }
    }

    synchronized void keepAliveWithoutReplayId() {
        open.forEach(subscription -> subscription.send(List.of(), ByteString.EMPTY));
    }

    synchronized void expireThrough(int number) {
        expired = number;
    }

    synchronized void refuseNextCall(Status status, @Nullable String code) {
        refusals.add(new Refusal(status, code));
    }

    synchronized void completeCalls() {
        List.copyOf(open).forEach(subscription -> subscription.end(Status.OK, null));
    }

    /** Adds the rule that a client asks for no event more than a window beyond the last one that it has committed. */
    synchronized void limitRequestsBy(IntSupplier lastCommitted) {
        committed = lastCommitted;
    }

    /** How each call began: its preset, and for CUSTOM the number of its replay id. UNAUTHENTICATED if its token had expired. */
    synchronized List<String> starts() {
        return List.copyOf(starts);
    }

    /** For each call, the sizes of the batches that it was sent. */
    synchronized List<List<Integer>> batches() {
        return batches.stream().map(List::copyOf).toList();
    }

    synchronized List<String> violations() {
        return List.copyOf(violations);
    }

    synchronized int openCalls() {
        return open.size();
    }

    synchronized int cancelledCalls() {
        return cancelled;
    }

    @Override
    public void close() {
        server.shutdownNow();
        login.close();
    }

    private final class Subscription extends ServerCall.Listener<DynamicMessage> {
        private final ServerCall<DynamicMessage, DynamicMessage> call;
        private final Metadata headers;
        private final List<Integer> sent = new ArrayList<>();
        private boolean begun;
        private boolean ended;
        private int last;
        private int pending;

        Subscription(ServerCall<DynamicMessage, DynamicMessage> call, Metadata headers) {
            this.call = call;
            this.headers = headers;
        }

        @Override
        public void onMessage(DynamicMessage request) {
            synchronized (FakeSalesforce.this) {
                String violation = violation(request);
                if (violation != null) {
                    violations.add(violation);
                    end(Status.INVALID_ARGUMENT.withDescription(violation), null);
                } else if (!begun && !login.isValid(headers)) {
                    starts.add("UNAUTHENTICATED");
                    end(Status.UNAUTHENTICATED, FakeLogin.AUTH_ERROR);
                } else if (!begun) {
                    begin(request);
                }
                if (!ended) {
                    pending += (Integer) Wire.field(request, "count");
                    deliver();
                }
            }
        }

        private @Nullable String violation(DynamicMessage request) {
            int count = (Integer) Wire.field(request, "count");
            Object topic = Wire.field(request, "topic");
            if (!login.isKnown(headers)) {
                return "wrong credentials";
            } else if (!request.getUnknownFields().asMap().isEmpty()) {
                return "unknown field";
            } else if (!topic.equals(TOPIC) && !(begun && topic.equals(""))) {
                return "wrong topic";
            } else if (count < 1 || pending + count > WINDOW) {
                return "asked for " + count + " with " + pending + " pending";
            } else if (last + pending + count - WINDOW > committed.getAsInt()) {
                return "asked for more before the commit";
            }
            return null;
        }

        private void begin(DynamicMessage request) {
            begun = true;
            String preset = Wire.field(request, "preset").toString();
            last = switch (preset) {
                case "LATEST" -> published;
                case "EARLIEST" -> expired;
                default ->
                    IntStream.rangeClosed(1, published)
                            .filter(number -> replayId(number).equals(Wire.field(request, "replay")))
                            .findAny()
                            .orElse(0);
            };
            boolean custom = preset.equals("CUSTOM");
            starts.add(custom ? "CUSTOM " + last : preset);
            batches.add(sent);
            Refusal refusal = refusals.poll();
            if (custom && last <= expired) {
                end(Status.INVALID_ARGUMENT, CORRUPTED);
            } else if (refusal != null) {
                end(refusal.status(), refusal.code());
            } else {
                open.add(this);
            }
        }

        void deliver() {
            while (pending > 0 && last < published) {
                int size = Math.min(BATCH, Math.min(pending, published - last));
                List<DynamicMessage> events = IntStream.rangeClosed(last + 1, last + size)
                        .mapToObj(FakeSalesforce.this::delivery)
                        .toList();
                last += size;
                pending -= size;
                sent.add(size);
                // Ahead of the batch during a backlog, so a client that resumes from it loses events.
                send(events, replayId(published));
            }
        }

        void send(List<DynamicMessage> events, ByteString latest) {
            call.sendMessage(Wire.message(
                    "Response", Map.of("events", events, "latest", latest, "rpc", "1", "pending", pending)));
        }

        void end(Status status, @Nullable String code) {
            Metadata trailers = new Metadata();
            if (code != null) {
                trailers.put(Wire.ERROR_CODE, code);
            }
            if (!ended) {
                call.close(status, trailers);
            }
            ended = true;
            open.remove(this);
        }

        @Override
        public void onCancel() {
            synchronized (FakeSalesforce.this) {
                ended = true;
                cancelled += open.remove(this) ? 1 : 0;
            }
        }
    }

    private DynamicMessage delivery(int number) {
        DynamicMessage event =
                special.containsKey(number) ? special.get(number) : event(number, "schema 1", payload(number));
        return Wire.message("Delivery", Map.of("event", event, "replay", replayId(number)));
    }

    private static DynamicMessage event(int number, String schemaId, byte[] payload) {
        return Wire.message(
                "Event", Map.of("id", "event " + number, "schema", schemaId, "payload", ByteString.copyFrom(payload)));
    }
}
