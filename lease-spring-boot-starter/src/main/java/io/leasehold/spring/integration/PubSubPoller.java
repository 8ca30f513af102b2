package io.leasehold.spring.integration;

import com.google.cloud.spring.pubsub.integration.inbound.PubSubMessageSource;
import com.google.cloud.spring.pubsub.support.GcpPubSubHeaders;
import io.grpc.Context;
import io.leasehold.spring.internal.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.DefaultIntroductionAdvisor;
import org.springframework.aop.support.DelegatingIntroductionInterceptor;
import org.springframework.context.Lifecycle;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.messaging.Message;

/**
 * The poller of a {@link PubSubMessageSource}. That source keeps the messages of its last fetch, and has no stop. This class gives
 * it one, which nacks them.
 */
final class PubSubPoller extends InboundEndpoint {
    private static final Logger LOG = LoggerFactory.getLogger(PubSubPoller.class);

    /** A blocking pull can take much longer. Its own thread gives its messages back. */
    private static final Duration PULL_TIMEOUT = Duration.ofSeconds(1);

    private final SourcePollingChannelAdapter poller;
    private final PubSubMessageSource source;
    private final AtomicInteger openNacks = new AtomicInteger();

    /** The source isn't thread-safe. */
    private final ReentrantLock receiving = new ReentrantLock();

    private volatile boolean stopped;
    private boolean warned;

    PubSubPoller(SourcePollingChannelAdapter poller, Object source) {
        super(poller);
        this.poller = poller;
        this.source = (PubSubMessageSource) source;
        if (this.source.getMaxFetchSize() > 1) {
            addStop();
        }
    }

    private void addStop() {
        ProxyFactory proxy = new ProxyFactory(poller.getMessageSource());
        proxy.addAdvice((MethodInterceptor)
                call -> call.getMethod().getName().equals("receive") ? receive(call) : call.proceed());
        proxy.addAdvisor(
                new DefaultIntroductionAdvisor(new DelegatingIntroductionInterceptor(new Stop()), Lifecycle.class));
        poller.setSource((MessageSource<?>) proxy.getProxy(source.getClass().getClassLoader()));
    }

    @Override
    boolean isFlushing() {
        return openNacks.get() > 0;
    }

    private @Nullable Object receive(MethodInvocation call) throws Throwable {
        receiving.lock();
        try {
            Message<?> message = stopped ? null : (Message<?>) call.proceed();
            if (message == null || !stopped) {
                return message;
            }
            nack(message);
            return null;
        } finally {
            receiving.unlock();
            giveBackIfStopped();
        }
    }

    /** If another thread is receiving, that thread calls this method afterwards. */
    private void giveBackIfStopped() {
        if (stopped && receiving.tryLock()) {
            try {
                List<Message<?>> fetched = takeFetched();
                fetched.forEach(this::nack);
                warnOfAttempts(fetched.size());
            } finally {
                receiving.unlock();
            }
        }
    }

    /** The source doesn't show what it holds, and pulls again once it is empty. In a cancelled context, gRPC sends no request. */
    private List<Message<?>> takeFetched() {
        List<Message<?>> fetched = new ArrayList<>();
        Context.CancellableContext cancelled = Context.ROOT.withCancellation();
        cancelled.cancel(null);
        Context previous = cancelled.attach();
        try {
            while (fetched.size() < source.getMaxFetchSize() - 1) {
                Message<?> message = source.receive();
                if (message == null) {
                    break;
                }
                fetched.add(message);
            }
        } catch (RuntimeException e) {
            LOG.trace("The source of {} is empty", poller.getComponentName(), e);
        } finally {
            cancelled.detach(previous);
        }
        return fetched;
    }

    /** Not through the message's callback, which sends no nack in the mode {@code AUTO_ACK}. */
    @SuppressWarnings("FutureReturnValueIgnored")
    private void nack(Message<?> message) {
        GcpPubSubHeaders.getOriginalMessage(message).ifPresent(original -> {
            CompletableFuture<Void> sent = original.nack();
            openNacks.incrementAndGet();
            // After a failed nack, the message waits for its deadline.
            sent.whenComplete((done, failure) -> openNacks.decrementAndGet());
        });
    }

    /** A pulled message doesn't show whether its subscription has a dead-letter policy. */
    private void warnOfAttempts(int messages) {
        if (messages > 0 && !warned) {
            warned = true;
            LOG.warn(
                    "Listener {} has given back {} fetched messages, because its source has maxFetchSize={}. Each of them"
                            + " loses a delivery attempt. If the subscription has a dead-letter topic, set maxFetchSize to 1",
                    poller.getComponentName(),
                    messages,
                    source.getMaxFetchSize());
        }
    }

    /** The poller calls this, also if the context or the application stops it. */
    private final class Stop implements Lifecycle {
        @Override
        public void start() {
            stopped = false;
            if (source instanceof Lifecycle own) {
                own.start();
            }
        }

        @Override
        public void stop() {
            stopped = true;
            Waits.pollWhile(receiving::isLocked, PULL_TIMEOUT);
            giveBackIfStopped();
            if (source instanceof Lifecycle own) {
                own.stop();
            }
        }

        @Override
        public boolean isRunning() {
            return !stopped;
        }
    }
}
