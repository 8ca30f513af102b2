package io.leasehold.sample.salesforce;

import static io.leasehold.sample.salesforce.PubSubApi.base64;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.BlockingClientCall;
import io.leasehold.sample.salesforce.Login.Session;
import io.leasehold.sample.salesforce.PubSubApi.Event;
import io.leasehold.sample.salesforce.PubSubApi.FetchRequest;
import io.leasehold.sample.salesforce.PubSubApi.FetchResponse;
import io.leasehold.sample.salesforce.PubSubApi.ReplayPreset;
import io.leasehold.spring.LeaderStream;
import java.io.IOException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Component;

/**
 * Stores the events of one Salesforce topic. The topic gives every event to every subscriber, so only the leader subscribes. The
 * position is a replay id in Base64, and is committed in the same transaction as a batch of events.
 *
 * <p>Each redelivery counts against the org's daily allocation, so the events of a failed batch are requested one at a time.
 *
 * <p>Keep-alives move the position too, so that it doesn't expire on a quiet topic. Only a rejected replay id resets
 * it. An expired token isn't a failure of the stream, but a refused new one is.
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
    private final Login login;
    private final EventDecoder decoder;
    private final EventTable table;

    /** How many events of a failed batch this instance has yet to commit. It outlives readings and terms. */
    private final AtomicInteger suspects = new AtomicInteger();

    /** The session that has worked last. Readings use it until Salesforce refuses it. */
    private volatile @Nullable Session accepted;

    SalesforceSubscriber(SalesforceProperties salesforce, DataSource dataSource) {
        this.salesforce = salesforce;
        this.login = new Login(salesforce);
        this.decoder = new EventDecoder(salesforce.timeout());
        this.table = new EventTable(dataSource, salesforce.timeout());
    }

    @Override
    public void read(Reading reading) throws IOException, InterruptedException, StatusException {
        FetchRequest first =
                reading.position().map(this::resume).orElseGet(() -> request(salesforce.startAt(), ByteString.EMPTY));
        Session known = accepted;
        Session session = known != null ? known : login.newSession();
        try {
            receive(reading, session, first);
        } catch (StatusException e) {
            if (e.getStatus().getCode() == Status.Code.UNAUTHENTICATED) {
                discard(reading, session, e);
            } else if (first.preset() == ReplayPreset.CUSTOM && PubSubApi.isReplayIdRejected(e)) {
                // Without a position, start-at=latest would also skip the events that Salesforce still has.
                reading.forgetPosition(OLDEST_EVENT);
            } else {
                throw e;
            }
        }
    }

    /** The next reading gets a new token, after the starter's back-off. */
    private void discard(Reading reading, Session session, StatusException refusal) throws IOException {
        boolean expired = session.equals(accepted);
        accepted = null;
        if (salesforce.hasFixedToken()) {
            throw new IOException(
                    "Salesforce refuses salesforce.access-token, which may have expired. Replace it, or set"
                            + " salesforce.client-id and salesforce.client-secret instead",
                    refusal);
        } else if (!expired) {
            throw new IOException(
                    "Salesforce refuses a new token. Check salesforce.tenant-id and the app's OAuth scopes", refusal);
        }
        // An expiry is routine. As a failure, it would turn the health status DOWN.
        reading.keepAlive();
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

    private void receive(Reading reading, Session session, FetchRequest first)
            throws InterruptedException, StatusException {
        boolean withJson = table.prepareForJson();
        Channel channel = PubSubApi.authorize(connect(reading), session, salesforce.tenantId());
        BlockingClientCall<FetchRequest, FetchResponse> call = PubSubApi.subscribe(channel);
        call.write(first);
        int requested = first.count();
        for (FetchResponse response = call.read(); response != null; response = call.read()) {
            List<Event> events = response.events();
            if (!events.isEmpty()) {
                commit(reading, channel, events, withJson);
                accepted = session;
                // Replaces only what has committed, so requested and unhandled events never exceed the window.
                int pending = requested - events.size();
                requested = window();
                call.write(first.more(requested - pending));
            } else {
                keepAlive(reading, response.latestReplayId());
                accepted = session;
            }
        }
    }

    private static void keepAlive(Reading reading, ByteString latestReplayId) {
        if (latestReplayId.isEmpty()) {
            reading.keepAlive();
        } else {
            // Otherwise the position would expire on a quiet topic.
            reading.keepAlive(base64(latestReplayId));
        }
    }

    private void commit(Reading reading, Channel channel, List<Event> events, boolean withJson) throws StatusException {
        // Raised first, because the next reading can begin before this one has seen its failure.
        int before = suspects.getAndAccumulate(events.size(), Math::max);
        // Before the transaction, because it may call GetSchema.
        List<@Nullable String> json =
                withJson ? decoder.decode(channel, events) : Collections.nCopies(events.size(), null);
        try {
            reading.handle(base64(events.getLast().replayId()), () -> {
                for (int i = 0; i < events.size(); i++) {
                    table.insert(events.get(i), json.get(i));
                }
            });
            suspects.set(Math.max(0, before - events.size()));
        } catch (CancellationException handOver) {
            suspects.set(before);
            throw handOver;
        }
    }

    private int window() {
        return suspects.get() > 0 ? 1 : WINDOW;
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
}
