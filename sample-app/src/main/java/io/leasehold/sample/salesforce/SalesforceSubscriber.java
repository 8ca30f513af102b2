package io.leasehold.sample.salesforce;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.BlockingClientCall;
import io.leasehold.sample.salesforce.PubSubApi.Event;
import io.leasehold.sample.salesforce.PubSubApi.FetchRequest;
import io.leasehold.sample.salesforce.PubSubApi.FetchResponse;
import io.leasehold.sample.salesforce.PubSubApi.ReplayPreset;
import io.leasehold.spring.LeaderStream;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/**
 * Stores the events of one Salesforce topic. The topic gives every event to every subscriber, so only the leader subscribes. The
 * position is a replay id in Base64, and is committed in the same transaction as a batch of events.
 *
 * <p>Each redelivery counts against the org's daily allocation, so the events of a failed batch are requested one at a time.
 */
@Component("salesforce")
@Profile("salesforce")
@EnableConfigurationProperties(SalesforceProperties.class)
class SalesforceSubscriber implements LeaderStream {
    /** The most events that Salesforce lets a subscriber ask for in advance. */
    private static final int WINDOW = 100;

    /** An event can have 1 MB. With gRPC's default of 4 MiB, one large batch would block the topic. */
    private static final int MAX_RESPONSE_BYTES = WINDOW * 1_100_000;

    /** The position after a rejected replay id. The brackets keep it apart from Base64. */
    private static final String OLDEST_EVENT = "(earliest)";

    private final SalesforceProperties salesforce;
    private final JdbcClient jdbc;

    /** How many events of a failed batch this instance has yet to commit. It outlives readings and terms. */
    private final AtomicInteger suspects = new AtomicInteger();

    SalesforceSubscriber(SalesforceProperties salesforce, JdbcClient jdbc) {
        this.salesforce = salesforce;
        this.jdbc = jdbc;
    }

    @Override
    public void read(Reading reading) throws InterruptedException, StatusException {
        FetchRequest first =
                reading.position().map(this::resume).orElseGet(() -> request(salesforce.startAt(), ByteString.EMPTY));
        try {
            receive(reading, PubSubApi.subscribe(connect(reading), salesforce), first);
        } catch (StatusException e) {
            if (first.preset() != ReplayPreset.CUSTOM || !PubSubApi.isReplayIdRejected(e)) {
                throw e;
            }
            // Without a position, start-at=latest would also skip the events that Salesforce still has.
            reading.forgetPosition(OLDEST_EVENT);
        }
    }

    /** Each reading has its own channel, because a shared one would keep a dead connection after a silence. */
    private ManagedChannel connect(Reading reading) {
        ManagedChannel channel = Grpc.newChannelBuilder(
                        salesforce.endpoint(),
                        salesforce.plaintext() ? InsecureChannelCredentials.create() : TlsChannelCredentials.create())
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .build();
        // Cancels the call. Unlike the call's own cancel(), it is safe while another thread writes.
        reading.closeOnStop(channel::shutdownNow);
        return channel;
    }

    private void receive(Reading reading, BlockingClientCall<FetchRequest, FetchResponse> call, FetchRequest first)
            throws InterruptedException, StatusException {
        call.write(first);
        int requested = first.count();
        for (FetchResponse response = call.read(); response != null; response = call.read()) {
            List<Event> events = response.events();
            if (!events.isEmpty()) {
                commit(reading, events);
                // Replaces only what has committed, so requested and unhandled events never exceed the window.
                int pending = requested - events.size();
                requested = window();
                call.write(first.more(requested - pending));
            } else if (response.latestReplayId().isEmpty()) {
                reading.keepAlive();
            } else {
                // Otherwise the position would expire on a quiet topic.
                reading.keepAlive(base64(response.latestReplayId()));
            }
        }
    }

    private void commit(Reading reading, List<Event> events) {
        // Raised first, because the next reading can begin before this one has seen its failure.
        int before = suspects.getAndAccumulate(events.size(), Math::max);
        try {
            reading.handle(base64(events.get(events.size() - 1).replayId()), () -> events.forEach(this::store));
            suspects.set(Math.max(0, before - events.size()));
        } catch (CancellationException handOver) {
            suspects.set(before);
            throw handOver;
        }
    }

    private int window() {
        return suspects.get() > 0 ? 1 : WINDOW;
    }

    private void store(Event event) {
        jdbc.sql("insert into salesforce_events (event_id, replay_id, schema_id, payload) values (?, ?, ?, ?)")
                .params(
                        event.id(),
                        base64(event.replayId()),
                        event.schemaId(),
                        event.payload().toByteArray())
                .update();
    }

    private FetchRequest resume(String position) {
        return position.equals(OLDEST_EVENT)
                ? request(ReplayPreset.EARLIEST, ByteString.EMPTY)
                : request(
                        ReplayPreset.CUSTOM,
                        ByteString.copyFrom(Base64.getDecoder().decode(position)));
    }

    private FetchRequest request(ReplayPreset preset, ByteString replayId) {
        return new FetchRequest(salesforce.topic(), preset, replayId, window());
    }

    private static String base64(ByteString replayId) {
        return Base64.getEncoder().encodeToString(replayId.toByteArray());
    }
}
