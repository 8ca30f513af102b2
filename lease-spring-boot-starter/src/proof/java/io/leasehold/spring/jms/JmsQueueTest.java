package io.leasehold.spring.jms;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.ListeningReplica;
import jakarta.jms.ConnectionFactory;
import jakarta.jms.JMSException;
import jakarta.jms.Message;
import jakarta.jms.MessageListener;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.config.SimpleJmsListenerEndpoint;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.jms.listener.adapter.MessageListenerAdapter;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.backoff.FixedBackOff;

class JmsQueueTest extends ListenerContract {

    private static final JmsTechnology JMS = new JmsTechnology(false);

    JmsQueueTest() {
        super(JMS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStandbyDoesNotAcknowledgeACallThatItCannotRun(boolean caught) {
        aCallOnAStandbyReturnsTheMessage(caught);
    }

    @Test
    void aRefusedCallSelectsNoContainerThatIsSwitchedOffAndAllowsARestart() {
        CompletableFuture<LeaderOnlyService> service = new CompletableFuture<>();
        ListeningReplica standby;
        try (LeaderLease other = holdElsewhere()) {
            standby = startWith(
                    context -> {
                        context.registerBean(LeaderOnlyService.class);
                        for (String name : List.of("own", "off")) {
                            context.registerBean(name, DefaultMessageListenerContainer.class, () -> {
                                DefaultMessageListenerContainer container = container(
                                        context.getBean(ConnectionFactory.class),
                                        destination() + "-" + name,
                                        message -> service.join().store("order"));
                                container.setSessionTransacted(false);
                                container.setAutoStartup(name.equals("own"));
                                return container;
                            });
                        }
                    },
                    "lease.listeners=orders");
            service.complete(standby.context().getBean(LeaderOnlyService.class));
            JMS.publish(destination() + "-own", "order");
            await().until(() -> standby.listeners().stopped().contains("own"));

            standby.context().stop();
            standby.context().start();
        }

        await().untilAsserted(
                        () -> assertThat(standby.listeners().running()).containsExactlyInAnyOrder("orders", "own"));
        assertThat(standby.listeners().stopped()).isEmpty();
    }

    @Test
    void aContainerThatIsRegisteredAfterTheStartLosesNoMessage() {
        List<String> orders = IntStream.range(0, 20).mapToObj(String::valueOf).toList();
        List<String> stored = new CopyOnWriteArrayList<>();
        SimpleJmsListenerEndpoint endpoint = new SimpleJmsListenerEndpoint();
        endpoint.setId("late");
        endpoint.setDestination(destination() + "-tenant-104233");
        orders.forEach(order -> JMS.publish(destination() + "-tenant-104233", order));
        try (LeaderLease other = holdElsewhere()) {
            ListeningReplica standby =
                    startWith(context -> context.registerBean(LeaderOnlyService.class), "lease.listeners=orders");
            ApplicationContext context = standby.context();
            LeaderOnlyService service = context.getBean(LeaderOnlyService.class);
            endpoint.setMessageListener(
                    new MessageListenerAdapter((Handler) order -> service.call(() -> stored.add(order))));

            context.getBean(JmsListenerEndpointRegistry.class)
                    .registerListenerContainer(
                            endpoint, context.getBean(DefaultJmsListenerContainerFactory.class), true);

            await().until(() -> standby.listeners().stopped().contains("late"));
        }
        await().untilAsserted(() -> assertThat(stored).containsExactlyInAnyOrderElementsOf(orders));
    }

    public interface Handler {
        void handleMessage(String text);
    }

    @Test
    void aLateContainersCallIsNotBlamedOnAnotherContainer() {
        holdElsewhere();
        ListeningReplica standby = startWith(
                context -> {
                    context.registerBean(LeaderOnlyService.class);
                    context.registerBean(
                            "audit",
                            DefaultMessageListenerContainer.class,
                            () -> container(
                                    context.getBean(ConnectionFactory.class),
                                    destination() + "-audit",
                                    message -> context.getId()));
                },
                "lease.listeners=orders");
        DefaultMessageListenerContainer late = container(
                standby.context().getBean(ConnectionFactory.class),
                destination() + "-own",
                message -> standby.context().getBean(LeaderOnlyService.class).refresh());
        late.afterPropertiesSet();
        late.start();
        try {
            JMS.publish(destination() + "-own", "item");

            await().until(() -> standby.listeners().skippedCalls() == 1);
            assertThat(standby.listeners().stopped()).containsExactly("orders");
        } finally {
            late.destroy();
        }
    }

    @Test
    void aRefusedMessageComesAgainWhereTheClientAcknowledges(CapturedOutput output) {
        aRefusedMessageComesAgain(
                output,
                "spring.jms.listener.session.transacted=false",
                "spring.jms.listener.session.acknowledge-mode=client");
    }

    @Test
    void automaticAcknowledgementIsRefused() {
        assertThatThrownBy(() -> start((lease, text) -> {}, "spring.jms.listener.session.transacted=false"))
                .hasStackTraceContaining("has no transacted session");
    }

    @ParameterizedTest
    @CsvSource({"0, true", "30s, true", "1s, false", "-1, false"})
    void aLongReceiveTimeoutGetsAWarningAtStartup(String timeout, boolean warns, CapturedOutput output) {
        holdElsewhere();

        start(ListenerContract::finish, "spring.jms.listener.receive-timeout=" + timeout);

        assertThat(output.getAll().lines().filter(line -> line.contains("Set spring.jms.listener.receive-timeout")))
                .hasSize(warns ? 1 : 0);
    }

    /** Artemis drops a message after ten delivery attempts. */
    @Test
    void handOversCostNoDeliveryAttempts() {
        assertThat(aBacklogSurvivesHandOvers(13, "spring.jms.listener.min-concurrency=1"))
                .doesNotHaveDuplicates();
    }

    @Test
    void aFailedContainerIsRestartedAndThenLeavesTheLease() {
        aFailedContainerIsRestartedAndThenLeavesTheLease(container -> {
            DefaultMessageListenerContainer polling = (DefaultMessageListenerContainer) container;
            polling.setBackOff(new FixedBackOff(0, 0));
            polling.setErrorHandler(ReflectionUtils::rethrowRuntimeException);
        });
    }

    @Test
    void theContainerOfAListenerBeanFollows() {
        theContainerOfAnAnnotatedMethodFollows(Plain.class, OwnContainer.class);
    }

    @Test
    void theContainerOfAnAdaptersDelegateFollows() {
        theContainerOfAnAnnotatedMethodFollows(Delegate.class, AdapterContainer.class);
    }

    @Test
    void aContainerThatGivesUpReconnectingHandsOverIfConfigured() throws Exception {
        ListeningReplica leader = startLeader("lease.on-listener-stop=step-down");
        handleOneMore(leader);
        Lease term = leader.lease().current().orElseThrow();
        ((DefaultMessageListenerContainer) leader.container()).setBackOff(new FixedBackOff(0, 0));
        JMS.stopBroker();
        try {
            await().until(term::isSurrendering);
        } finally {
            JMS.startBroker();
        }
    }

    private static DefaultMessageListenerContainer container(
            ConnectionFactory connections, String source, MessageListener listener) {
        DefaultMessageListenerContainer container = new DefaultMessageListenerContainer();
        container.setSessionTransacted(true);
        container.setConnectionFactory(connections);
        container.setDestinationName(source);
        container.setReceiveTimeout(100);
        container.setMessageListener(listener);
        return container;
    }

    static class Plain implements MessageListener {
        private final Inbox inbox;

        Plain(Inbox inbox) {
            this.inbox = inbox;
        }

        @LeaderOnly
        @Override
        public void onMessage(Message message) {
            try {
                inbox.texts.add(message.getBody(String.class));
            } catch (JMSException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    static class OwnContainer {
        @Bean
        DefaultMessageListenerContainer own(
                ConnectionFactory connections,
                ObjectProvider<Plain> listener,
                @Value("${destination}-own") String source) {
            return container(connections, source, listener.getObject());
        }
    }

    static class Delegate {
        private final Inbox inbox;

        Delegate(Inbox inbox) {
            this.inbox = inbox;
        }

        @LeaderOnly
        public void handleMessage(String text) {
            inbox.texts.add(text);
        }
    }

    static class AdapterContainer {
        @Bean
        DefaultMessageListenerContainer own(
                ConnectionFactory connections, Delegate delegate, @Value("${destination}-own") String source) {
            return container(connections, source, new MessageListenerAdapter(delegate));
        }
    }
}
