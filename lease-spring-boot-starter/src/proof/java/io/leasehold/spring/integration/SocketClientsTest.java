package io.leasehold.spring.integration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.context.IntegrationFlowContext;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.ip.tcp.connection.AbstractConnectionFactory;
import org.springframework.integration.ip.tcp.connection.TcpNetClientConnectionFactory;
import org.springframework.integration.ip.tcp.connection.TcpNetServerConnectionFactory;
import org.springframework.integration.ip.tcp.inbound.TcpReceivingChannelAdapter;
import org.springframework.integration.ip.tcp.outbound.TcpSendingMessageHandler;
import org.springframework.integration.websocket.ClientWebSocketContainer;
import org.springframework.integration.websocket.inbound.WebSocketInboundChannelAdapter;
import org.springframework.integration.websocket.outbound.WebSocketOutboundMessageHandler;
import org.springframework.messaging.MessageHandler;
import org.springframework.web.socket.WebSocketHttpHeaders;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.client.WebSocketClient;

/** TCP and WebSocket clients follow a lease only by name. */
@NullMarked
class SocketClientsTest {
    private static final String REFUSAL = "doesn't say whether the socket client 'orders' runs only on the leader";

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final LeaseStore store = MemoryStores.lease();

    @AutoClose
    private final ServerSocket server;

    SocketClientsTest() throws IOException {
        server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
        server.setSoTimeout(60_000);
    }

    private TcpNetClientConnectionFactory connections() {
        return new TcpNetClientConnectionFactory(server.getInetAddress().getHostAddress(), server.getLocalPort());
    }

    private Consumer<GenericApplicationContext> reading(MessageProducerSupport adapter) {
        return Flows.of(() -> IntegrationFlow.from(adapter)
                .handle(message -> handled.add(new String((byte[]) message.getPayload(), UTF_8)))
                .get());
    }

    private Consumer<GenericApplicationContext> tcp(AbstractConnectionFactory connections, boolean clientMode) {
        var adapter = new TcpReceivingChannelAdapter();
        adapter.setConnectionFactory(connections);
        adapter.setClientMode(clientMode);
        return reading(adapter)
                .andThen(context -> context.registerBean(AbstractConnectionFactory.class, () -> connections));
    }

    private static Consumer<GenericApplicationContext> sending(MessageHandler handler) {
        return context -> context.registerBean("requests", IntegrationFlow.class, () -> flow -> flow.handle(handler));
    }

    private static boolean runs(Replica replica) {
        return replica.context().getBean(MessageProducerSupport.class).isRunning();
    }

    private static Consumer<GenericApplicationContext> naming(String listeners) {
        return context -> TestPropertyValues.of("lease.listeners=" + listeners).applyTo(context);
    }

    private boolean runsOnAStandby(Consumer<GenericApplicationContext> flow) {
        try (Replica standby = Replica.start(
                store,
                flow.andThen(context ->
                        TestPropertyValues.of("lease.candidate=false").applyTo(context)))) {
            return runs(standby);
        }
    }

    private Socket acceptAndSend(String line) throws IOException {
        Socket client = server.accept();
        client.getOutputStream().write((line + "\r\n").getBytes(UTF_8));
        await().until(() -> handled.contains(line));
        return client;
    }

    @Test
    void onlyTheLeaderConnectsATcpClient() throws IOException {
        try (Replica first = Replica.start(store, tcp(connections(), true).andThen(naming("orders")));
                Socket _ = acceptAndSend("first");
                Replica second = Replica.start(store, tcp(connections(), true).andThen(naming("orders")))) {
            assertThat(runs(second)).isFalse();

            first.lease().stepDown();

            acceptAndSend("second").close();
            assertThat(runs(first)).isFalse();
            assertThat(handled).containsExactly("first", "second");
        }
    }

    @Test
    void theWildcardSelectsALateClientOnlyIfNothingSendsOnItsConnection() {
        TcpNetClientConnectionFactory shared = connections();
        var requests = new TcpSendingMessageHandler();
        requests.setConnectionFactory(shared);

        assertOnlyTheFeedFollows(sending(requests), client(shared), client(connections()));
    }

    @Test
    void theWildcardSelectsALateWebSocketClientOnlyIfNothingSendsOnItsConnection() {
        ClientWebSocketContainer shared = webSocketContainer();

        assertOnlyTheFeedFollows(
                sending(new WebSocketOutboundMessageHandler(shared)),
                new WebSocketInboundChannelAdapter(shared),
                new WebSocketInboundChannelAdapter(webSocketContainer()));
    }

    @Test
    void theWildcardSelectsALateClientOnlyIfNoOtherBeanHoldsItsConnection() {
        TcpNetClientConnectionFactory shared = connections();
        TcpNetClientConnectionFactory own = connections();

        assertOnlyTheFeedFollows(
                context -> {
                    context.registerBean("shared", TcpNetClientConnectionFactory.class, () -> shared);
                    context.registerBean("own", TcpNetClientConnectionFactory.class, () -> own);
                    context.registerBean(Sender.class);
                },
                client(shared),
                client(own));
    }

    record Sender(TcpNetClientConnectionFactory shared) {}

    /** Registers both adapters on a running standby. The search that finds the feed has also seen the earlier one. */
    private void assertOnlyTheFeedFollows(
            Consumer<GenericApplicationContext> beans, MessageProducerSupport replies, MessageProducerSupport feed) {
        try (LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null)) {
            other.start();
            await().until(other::isHeld);
            try (Replica standby =
                    Replica.start(store, beans.andThen(context -> context.registerBean(Flows.Integration.class)))) {
                register(standby, replies);
                register(standby, feed);

                await().until(() -> !feed.isRunning());
                await().untilAsserted(
                                () -> assertThat(standby.listeners().stopped()).hasSize(1));
                assertThat(replies.isRunning()).isTrue();
                other.close();
                await().until(feed::isRunning);
            }
        }
    }

    private static MessageProducerSupport client(AbstractConnectionFactory connections) {
        var adapter = new TcpReceivingChannelAdapter();
        adapter.setConnectionFactory(connections);
        adapter.setClientMode(true);
        return adapter;
    }

    private static void register(Replica replica, MessageProducerSupport adapter) {
        replica.context()
                .getBean(IntegrationFlowContext.class)
                .registration(
                        IntegrationFlow.from(adapter).handle(message -> {}).get())
                .register();
    }

    @Test
    void aTcpServerRunsOnEveryInstance() {
        var listening = new TcpNetServerConnectionFactory(0);
        listening.setLocalAddress(server.getInetAddress().getHostAddress());

        assertThat(runsOnAStandby(tcp(listening, false))).isTrue();
    }

    @Test
    void everyInstanceReadsTheRepliesToItsOwnTcpRequests() {
        TcpNetClientConnectionFactory connections = connections();
        var requests = new TcpSendingMessageHandler();
        requests.setConnectionFactory(connections);

        assertThat(runsOnAStandby(tcp(connections, false).andThen(sending(requests))))
                .isTrue();
    }

    @Test
    void theWildcardBesideATcpClientIsRefusedUntilTheListenersAreNamed() {
        assertThatThrownBy(() -> runsOnAStandby(tcp(connections(), true))).hasStackTraceContaining(REFUSAL);
        assertThat(runsOnAStandby(tcp(connections(), true).andThen(naming("")))).isTrue();
        assertThat(runsOnAStandby(tcp(connections(), true).andThen(naming("*,orders"))))
                .isFalse();
    }

    @Test
    void theWildcardBesideAWebSocketClientIsRefusedUntilTheListenersAreNamed() {
        assertThatThrownBy(() -> runsOnAStandby(webSocket())).hasStackTraceContaining(REFUSAL);
        assertThat(runsOnAStandby(webSocket().andThen(naming("")))).isTrue();
        assertThat(runsOnAStandby(webSocket().andThen(naming("orders")))).isFalse();
    }

    private Consumer<GenericApplicationContext> webSocket() {
        return reading(new WebSocketInboundChannelAdapter(webSocketContainer()));
    }

    private static ClientWebSocketContainer webSocketContainer() {
        WebSocketClient client = mock(WebSocketClient.class);
        when(client.execute(any(), any(WebSocketHttpHeaders.class), any(URI.class)))
                .thenReturn(CompletableFuture.completedFuture(mock(WebSocketSession.class)));
        return new ClientWebSocketContainer(client, "ws://feed.invalid");
    }
}
