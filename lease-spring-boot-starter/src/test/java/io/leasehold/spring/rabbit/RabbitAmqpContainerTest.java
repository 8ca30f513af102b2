package io.leasehold.spring.rabbit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.mockito.Answers.RETURNS_SELF;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import com.rabbitmq.client.amqp.Connection;
import com.rabbitmq.client.amqp.Consumer;
import com.rabbitmq.client.amqp.Consumer.MessageHandler;
import com.rabbitmq.client.amqp.ConsumerBuilder;
import com.rabbitmq.client.amqp.Message;
import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateFenceException;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.listener.FatalListenerExecutionException;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerEndpoint;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.rabbitmq.client.config.RabbitAmqpListenerContainerFactory;
import org.springframework.amqp.rabbitmq.client.listener.RabbitAmqpListenerContainer;
import org.springframework.amqp.rabbitmq.client.listener.RabbitAmqpMessageListener;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationEventPublisherAware;

/** Spring AMQP's own container, with a client that is connected to nothing. */
@Tag("slow")
class RabbitAmqpContainerTest {
    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private final Connection connection = mock(Connection.class);
    private final AtomicLong unsettled = new AtomicLong();
    private final AtomicInteger handled = new AtomicInteger();
    private final AtomicInteger advised = new AtomicInteger();
    private volatile @Nullable MessageHandler handler;

    @BeforeEach
    void connect() {
        ConsumerBuilder builder = mock(ConsumerBuilder.class, RETURNS_SELF);
        when(connection.consumerBuilder()).thenReturn(builder);
        doAnswer(call -> {
                    handler = call.getArgument(0);
                    return builder;
                })
                .when(builder)
                .messageHandler(any());
        Consumer consumer = mock(Consumer.class);
        when(consumer.unsettledMessageCount()).thenAnswer(call -> unsettled.get());
        doReturn(consumer).when(builder).build();
    }

    @AfterEach
    void closeOther() {
        other.close();
    }

    @Test
    void aContainerIsHeldBackAndFollowsTheLease() {
        holdElsewhere();
        RabbitAmqpListenerContainer container = container(() -> {});
        try (Replica replica = start(container)) {
            assertThat(container.isRunning()).isFalse();
            assertThat(replica.listeners().stopped()).containsExactly("orders");

            other.close();
            await().until(container::isRunning);
            verify(deliver()).accept();
            assertThat(handled).hasValue(1);
        }
        assertThat(container.isRunning()).isFalse();
        verify(deliver()).requeue();
        assertThat(handled).hasValue(1);
    }

    @Test
    void aStopWaitsForTheMessageAtHandAndGivesTheOthersBack() {
        CountDownLatch proceed = new CountDownLatch(1);
        RabbitAmqpListenerContainer container = container(() -> {
            try {
                proceed.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
        try (Replica replica = start(container)) {
            await().until(container::isRunning);
            CompletableFuture<Consumer.Context> atHand = CompletableFuture.supplyAsync(this::deliver);
            await().until(() -> replica.listeners().inFlight() == 1);
            other.start();
            replica.lease().stepDown();
            await().until(() -> replica.listeners().running().isEmpty());
            verify(deliver()).requeue();
            assertThat(other.isHeld()).isFalse();

            proceed.countDown();
            verify(atHand.join()).accept();
            await().until(other::isHeld);
            assertThat(handled).hasValue(1);
        }
    }

    @Test
    void interceptorsAreCalledOnceForAMessageAndNotForARefusedOne() {
        RabbitAmqpListenerContainer container = container(() -> {});
        container.setAdviceChain((MethodInterceptor) call -> {
            if (call.getMethod().getName().equals("onAmqpMessage")) {
                advised.incrementAndGet();
            }
            return call.proceed();
        });
        container.setupMessageListener(new Listener(() -> {}));
        try (Replica replica = start(container)) {
            await().until(replica.lease()::isHeld);
            await().until(container::isRunning);
            verify(deliver()).accept();
            assertThat(advised).hasValue(1);
        }
        verify(deliver()).requeue();
        assertThat(advised).hasValue(1);
        assertThat(handled).hasValue(1);
    }

    @Test
    void aCallOnAStandbyReturnsTheMessage() {
        holdElsewhere();
        CompletableFuture<LeaderOnlyService> service = new CompletableFuture<>();
        RabbitAmqpListenerContainer container = container(() -> service.join().store("order"));
        container.setDefaultRequeue(false);
        try (Replica replica = Replica.start(store, context -> {
            TestPropertyValues.of("lease.listeners=").applyTo(context);
            context.registerBean(LeaderOnlyService.class);
            context.registerBean("orders", RabbitAmqpListenerContainer.class, () -> container);
        })) {
            service.complete(replica.context().getBean(LeaderOnlyService.class));

            verify(deliver()).requeue();
            await().until(() -> !container.isRunning());

            other.close();
            await().until(() -> replica.listeners().running().contains("orders"));
            verify(deliver()).accept();
        }
    }

    @Test
    void aListenerOfTheRegistryIsFoundByItsId() {
        RabbitListenerEndpointRegistry registry = new RabbitListenerEndpointRegistry();
        SimpleRabbitListenerEndpoint endpoint = new SimpleRabbitListenerEndpoint();
        endpoint.setId("orders");
        endpoint.setQueueNames("orders");
        endpoint.setMessageListener(new Listener(() -> {}));
        registry.registerListenerContainer(endpoint, new RabbitAmqpListenerContainerFactory(() -> connection));
        try (Replica replica = Replica.start(
                store, context -> context.registerBean(RabbitListenerEndpointRegistry.class, () -> registry))) {
            await().until(() -> replica.listeners().running().contains("orders"));
        }
    }

    @Test
    void aMessageThatOutlivesItsTermIsRequeued() {
        TestClock clock = TestClock.running();
        RabbitAmqpListenerContainer container = container(() -> {
            clock.advance(Duration.ofHours(2));
            throw new IllegalStateException(new StateFenceException("state", 1, 2));
        });
        container.setDefaultRequeue(false);
        try (Replica replica = Replica.start(store, context -> {
            clock.applyTo(context);
            context.registerBean("orders", RabbitAmqpListenerContainer.class, () -> container);
        })) {
            await().until(container::isRunning);
            verify(deliver()).requeue();
        }
    }

    @Test
    void aFailureAboutAnotherLeaseIsLeftToTheContainer() {
        RabbitAmqpListenerContainer container = container(() -> {
            throw new NotHolderException("another lease");
        });
        container.setDefaultRequeue(false);
        try (Replica replica = start(container)) {
            await().until(container::isRunning);
            verify(deliver(), never()).requeue();
            assertThat(replica.listeners().inFlight()).isZero();
        }
    }

    @Test
    void aContainerThatStopsAfterAFatalExceptionIsRestarted() {
        RabbitAmqpListenerContainer container = container(() -> {
            throw new FatalListenerExecutionException("fatal");
        });
        assumeTrue(ApplicationEventPublisherAware.class.isInstance(container), "this version publishes no failures");
        try (Replica replica = start(container)) {
            await().until(() -> replica.listeners().stage() == Stage.STARTED);
            verify(deliver()).requeue();
            await().until(() -> replica.listeners().startFailures() == 1 && container.isRunning());
        }
    }

    /** A message from the broker; tells what became of it. */
    private Consumer.Context deliver() {
        Consumer.Context context = mock(Consumer.Context.class);
        Message message = mock(Message.class);
        when(message.body()).thenReturn(new byte[0]);
        unsettled.incrementAndGet();
        Objects.requireNonNull(handler).handle(context, message);
        unsettled.decrementAndGet();
        return context;
    }

    private RabbitAmqpListenerContainer container(Runnable handling) {
        RabbitAmqpListenerContainer container = new RabbitAmqpListenerContainer(() -> connection);
        container.setQueueNames("orders");
        container.setupMessageListener(new Listener(handling));
        return container;
    }

    private Replica start(RabbitAmqpListenerContainer container) {
        return Replica.start(
                store, context -> context.registerBean("orders", RabbitAmqpListenerContainer.class, () -> container));
    }

    private void holdElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    private final class Listener implements RabbitAmqpMessageListener {
        private final Runnable handling;

        Listener(Runnable handling) {
            this.handling = handling;
        }

        @Override
        public void onAmqpMessage(Message message, Consumer.@Nullable Context context) {
            handling.run();
            handled.incrementAndGet();
        }

        @Override
        public void onMessage(org.springframework.amqp.core.Message message) {
            throw new UnsupportedOperationException();
        }
    }
}
