package io.leasehold.spring.rabbit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;

import com.rabbitmq.client.Channel;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.adapter.AbstractAdaptableMessageListener;
import org.springframework.amqp.rabbit.listener.api.ChannelAwareMessageListener;

/** Spring AMQP's own container, on a standby that is connected to nothing. */
class RabbitContainerTest {

    @Test
    void aRefusedMessageGoesBackWithItsChannel() throws Exception {
        Channel channel = mock(Channel.class);
        ChannelAwareMessageListener listener = (ChannelAwareMessageListener) guarded(new Adapter());
        assertThatThrownBy(() -> listener.onMessage(new Message(new byte[0]), channel))
                .isInstanceOf(ImmediateRequeueAmqpException.class);
        verify(channel).close();
    }

    @Test
    void aGuardedAdapterForwardsMaySettleDelivery() {
        AbstractAdaptableMessageListener listener = (AbstractAdaptableMessageListener) guarded(new Adapter());
        assertThat(listener.maySettleDelivery()).isFalse();
    }

    @Test
    void aListenerOfAnyShapeIsGuarded() {
        for (MessageListener each : List.of(new FinalAdapter(), new AdapterWithAFinalMethod(), new OnlyOrders())) {
            MessageListener listener = guarded(each);
            assertThatThrownBy(() -> ((ChannelAwareMessageListener) listener).onMessage(new Message(new byte[0]), null))
                    .isInstanceOf(ImmediateRequeueAmqpException.class);
        }
    }

    private static MessageListener guarded(MessageListener listener) {
        SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(mock(ConnectionFactory.class));
        container.setMessageListener(listener);
        LeaseStore store = MemoryStores.lease();
        try (LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null)) {
            other.start();
            await().until(other::isHeld);
            try (Replica replica = Replica.start(
                    store,
                    context -> context.registerBean("orders", SimpleMessageListenerContainer.class, () -> container))) {
                assertThat(replica.listeners().stopped()).containsExactly("orders");
                return Objects.requireNonNull(container.getMessageListener());
            }
        }
    }

    static class Adapter extends AbstractAdaptableMessageListener {
        @Override
        public void onMessage(Message message, @Nullable Channel channel) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean maySettleDelivery() {
            return false;
        }
    }

    private static final class FinalAdapter extends Adapter {}

    static class AdapterWithAFinalMethod extends AbstractAdaptableMessageListener {
        @Override
        public final void onMessage(Message message, @Nullable Channel channel) {
            throw new UnsupportedOperationException();
        }
    }

    sealed interface Orders extends ChannelAwareMessageListener {}

    record OnlyOrders() implements Orders {
        @Override
        public void onMessage(Message message, @Nullable Channel channel) {
            throw new UnsupportedOperationException();
        }
    }
}
