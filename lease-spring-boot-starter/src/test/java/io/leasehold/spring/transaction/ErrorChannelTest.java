package io.leasehold.spring.transaction;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderOnly;
import java.time.Duration;
import java.util.UUID;
import org.assertj.core.api.ThrowingConsumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** A transactional handler behind an adapter with an error channel. The adapter acknowledges unless it gets an exception. */
@NullMarked
@Tag("slow")
class ErrorChannelTest {

    private final TestClock clock = TestClock.running();
    private final QueueChannel errors = new QueueChannel();
    private final Adapter adapter = new Adapter();

    static class Adapter extends MessageProducerSupport {
        void emit(Executable work) {
            sendMessage(new GenericMessage<>(work));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableIntegration
    static class Integration {}

    static class Handler {
        @LeaderOnly
        @Transactional
        @ServiceActivator(inputChannel = "input")
        public void receive(Executable work) throws Throwable {
            work.execute();
        }
    }

    static class Service {
        @LeaderOnly(onStandby = SKIP)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void store(Executable work) throws Throwable {
            work.execute();
        }
    }

    private void lead(String url, ThrowingConsumer<OrderApplication> test) {
        adapter.setOutputChannelName("input");
        adapter.setErrorChannel(errors);
        OrderApplication.lead(
                runner(url)
                        .withInitializer(clock::applyTo)
                        .withPropertyValues("lease.renew-interval=1m")
                        .withUserConfiguration(Integration.class)
                        .withBean("adapter", Adapter.class, () -> adapter)
                        .withBean(Handler.class)
                        .withBean(Service.class),
                test);
    }

    private void lead(ThrowingConsumer<OrderApplication> test) {
        lead("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1", test);
    }

    private void assertRefused(OrderApplication leader, Executable rest) {
        assertThatThrownBy(() -> adapter.emit(() -> {
                    leader.insert(1);
                    rest.execute();
                }))
                .isInstanceOf(NotHolderException.class);
        assertThat(errors.clear()).isEmpty();
        assertThat(leader.orders()).isEmpty();
    }

    /** On a server, the successor closes the handler's connection. */
    final void assertRefusedAfterTakeover(String url) {
        lead(
                url,
                leader -> assertRefused(leader, () -> {
                    clock.advance(Duration.ofHours(2));
                    leader.takeOver();
                    leader.insert(1);
                }));
    }

    @Test
    void anErrorOfTheDriverAfterTheTermIsARefusal() {
        assertRefusedAfterTakeover("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHandlerThatIsCutOffRollsBackAndIsRefused(boolean error) {
        lead(leader -> assertRefused(leader, () -> {
            leader.context().getBean(LeaderLease.class).stepDown();
            throw error ? new AssertionError() : new InterruptedException();
        }));
    }

    @Test
    void aServiceThatIsCutOffRollsBackToo() {
        lead(leader -> assertRefused(
                leader,
                () -> leader.context().getBean(Service.class).store(() -> {
                    leader.insert(2);
                    leader.context().getBean(LeaderLease.class).stepDown();
                    throw new InterruptedException();
                })));
    }

    @Test
    void aHiddenRollbackAfterTheTermIsARefusal() {
        lead(leader -> {
            adapter.setOutputChannel((message, timeout) -> {
                Handler handler = leader.context().getBean(Handler.class);
                return catchThrowable(() -> handler.receive((Executable) message.getPayload())) != null;
            });
            // Puts the guard in front of the new channel.
            ((ConfigurableApplicationContext) leader.context()).start();

            assertRefused(leader, () -> clock.advance(Duration.ofHours(2)));
        });
    }

    @Test
    void aFailureWithinTheTermGoesToTheErrorChannel() {
        lead(leader -> {
            adapter.emit(() -> {
                leader.insert(1);
                leader.insert(1);
            });

            assertThat(errors.clear()).hasSize(1);
        });
    }
}
