package io.leasehold.spring.rabbit;

import com.rabbitmq.client.Channel;
import java.util.List;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.rabbit.listener.adapter.AbstractAdaptableMessageListener;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;

/**
 * Makes the container pass its channel to the guard of a plain listener. The guard closes the channel to return a
 * message that a retry interceptor would reject. Not final, because the guard is a subclass proxy.
 */
class ChannelAwareAdapter extends AbstractAdaptableMessageListener {
    private final MessageListener listener;

    ChannelAwareAdapter(MessageListener listener) {
        this.listener = listener;
    }

    /** Changes the proxy of a listener so that it is an adapter too. */
    static void addTo(ProxyFactory proxy, MessageListener listener) {
        proxy.setTarget(new ChannelAwareAdapter(listener));
        proxy.setProxyTargetClass(true);
        proxy.addAdvice(
                (MethodInterceptor) call -> call.getMethod().getDeclaringClass().isInstance(listener)
                        ? AopUtils.invokeJoinpointUsingReflection(listener, call.getMethod(), call.getArguments())
                        : call.proceed());
    }

    static Object unwrap(Object guarded) {
        return AopProxyUtils.getSingletonTarget(guarded) instanceof ChannelAwareAdapter adapter
                ? adapter.listener
                : guarded;
    }

    @Override
    public void onMessage(Message message) {
        listener.onMessage(message);
    }

    @Override
    public void onMessage(Message message, @Nullable Channel channel) {
        listener.onMessage(message);
    }

    @Override
    public void onMessageBatch(List<Message> messages, @Nullable Channel channel) {
        listener.onMessageBatch(messages);
    }

    @Override
    public void containerAckMode(AcknowledgeMode mode) {
        listener.containerAckMode(mode);
    }

    /** The listener never gets the channel, so the container can go on rejecting messages one by one. */
    @Override
    public boolean maySettleDelivery() {
        return false;
    }
}
