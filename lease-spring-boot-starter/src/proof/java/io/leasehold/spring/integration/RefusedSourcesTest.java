package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.Mockito.mock;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.Replica;
import jakarta.mail.Flags;
import jakarta.mail.search.FlagTerm;
import java.io.File;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.amqp.inbound.AmqpMessageSource;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.debezium.inbound.DebeziumMessageProducer;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.PollerSpec;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.file.filters.AcceptAllFileListFilter;
import org.springframework.integration.file.inbound.FileReadingMessageSource;
import org.springframework.integration.jdbc.inbound.JdbcPollingChannelAdapter;
import org.springframework.integration.mail.inbound.ImapIdleChannelAdapter;
import org.springframework.integration.mail.inbound.ImapMailReceiver;
import org.springframework.integration.mqtt.core.Mqttv3ClientManager;
import org.springframework.integration.mqtt.inbound.MqttPahoMessageDrivenChannelAdapter;
import org.springframework.integration.mqtt.inbound.Mqttv5PahoMessageDrivenChannelAdapter;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.support.GenericMessage;

/** The sources that can't follow a lease, and their healthy neighbours. No source is started. */
@NullMarked
@SuppressWarnings("removal")
class RefusedSourcesTest {
    private static final String BROKER = "tcp://broker.invalid";
    private static final MessageSource<String> SUPPLIER = () -> new GenericMessage<>("order");

    private static void standBy(Consumer<GenericApplicationContext> flow, String listeners) {
        Replica.start(
                        MemoryStores.lease(),
                        flow.andThen(context -> TestPropertyValues.of(
                                        "lease.listeners=" + listeners, "lease.candidate=false")
                                .applyTo(context)))
                .close();
    }

    private static void standBy(MessageProducerSupport adapter) {
        standBy(
                Flows.of(() ->
                        IntegrationFlow.from(adapter).handle(message -> {}).get()),
                "orders");
    }

    private static void assertRefused(MessageProducerSupport adapter, String remedy) {
        assertThatThrownBy(() -> standBy(adapter))
                .hasStackTraceContaining("can't follow a lease")
                .hasStackTraceContaining(remedy);
    }

    private static void standByInRoles(MessageSource<?> source, String role, MessageChannel between) {
        standByInRoles(source, Pollers.fixedDelay(5), role, between);
    }

    private static void standByInRoles(
            MessageSource<?> source, PollerSpec poller, String role, MessageChannel between) {
        standBy(
                Flows.of(() -> IntegrationFlow.from(
                                        source,
                                        adapter -> adapter.id("orders.poller")
                                                .poller(poller)
                                                .role(role))
                                .channel(between)
                                .bridge(bridge -> {
                                    bridge.role("handlers");
                                    if (between instanceof QueueChannel) {
                                        bridge.poller(Pollers.fixedDelay(5));
                                    }
                                })
                                .handle(message -> {}, consumer -> consumer.role("handlers"))
                                .get())
                        .andThen(context -> TestPropertyValues.of("lease.accept-loss=role:" + role)
                                .applyTo(context)),
                "*");
    }

    @Test
    void aConsumerThatStopsApartFromItsPollerIsRefused() {
        assertThatThrownBy(() -> standByInRoles(SUPPLIER, "pollers", new DirectChannel()))
                .hasStackTraceContaining("'role:handlers' consumes the messages of the poller 'orders.poller'")
                .hasStackTraceContaining("the same role");
    }

    @Test
    void aConsumerMayBeInThePollersRoleBehindAQueueOrBehindABroker() {
        var broker = new AmqpMessageSource(mock(ConnectionFactory.class), "orders");

        assertThatNoException().isThrownBy(() -> standByInRoles(SUPPLIER, "handlers", new DirectChannel()));
        assertThatNoException().isThrownBy(() -> standByInRoles(SUPPLIER, "pollers", new QueueChannel()));
        assertThatNoException().isThrownBy(() -> standByInRoles(broker, "pollers", new DirectChannel()));
    }

    private static void standByWithQuery(DataSource read, DataSource transactional) {
        standByInRoles(
                new JdbcPollingChannelAdapter(read, "select 1"),
                Pollers.fixedDelay(5).transactional(new DataSourceTransactionManager(transactional)),
                "pollers",
                new DirectChannel());
    }

    @Test
    void aConsumerMayStopApartFromAPollerThatKeepsFailedItems(@TempDir File inbox) {
        DataSource database = mock(DataSource.class);
        var files = new FileReadingMessageSource();
        files.setDirectory(inbox);
        files.setFilter(new AcceptAllFileListFilter<>());

        assertThatNoException().isThrownBy(() -> standByInRoles(files, "pollers", new DirectChannel()));
        assertThatNoException().isThrownBy(() -> standByWithQuery(database, database));
        assertThatThrownBy(() -> standByWithQuery(database, mock(DataSource.class)))
                .hasStackTraceContaining("the same role");
    }

    @Test
    void imapIdleIsRefused() {
        assertRefused(new ImapIdleChannelAdapter(new ImapMailReceiver("imap://mail.invalid")), "Poll the mailbox");
    }

    @Test
    void imapIdleMayFollowIfTheHandlerMarksTheMails() {
        var receiver = new ImapMailReceiver("imap://mail.invalid");
        receiver.setShouldMarkMessagesAsRead(false);
        receiver.setSearchTermStrategy((flags, folder) -> new FlagTerm(new Flags(Flags.Flag.SEEN), false));

        assertThatNoException().isThrownBy(() -> standBy(new ImapIdleChannelAdapter(receiver)));
    }

    @Test
    void pahosAdaptersAreRefused() {
        var managed = new MqttPahoMessageDrivenChannelAdapter(new Mqttv3ClientManager(BROKER, "shop"), "orders");
        managed.setQos(0);

        assertRefused(new MqttPahoMessageDrivenChannelAdapter(BROKER, "shop", "orders"), "the MQTT stream");
        assertRefused(new Mqttv5PahoMessageDrivenChannelAdapter(BROKER, "shop", "orders"), "the MQTT stream");
        assertRefused(managed, "the MQTT stream");
    }

    @Test
    void pahosAdapterMayFollowIfTheBrokerKeepsNoMessageAnyway() {
        var adapter = new Mqttv5PahoMessageDrivenChannelAdapter(BROKER, "shop", "orders");
        adapter.setQos(0);

        standBy(adapter);

        assertThat(adapter.isAutoStartup()).isFalse();
    }

    @Test
    void debeziumsAdapterIsRefusedAlsoAsASubclass() {
        assertRefused(new DebeziumMessageProducer() {}, "the Debezium stream");
    }
}
