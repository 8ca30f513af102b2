package io.leasehold.spring.jms;

import io.leasehold.NotHolderException;
import io.leasehold.internal.Causes;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import jakarta.jms.JMSException;
import jakarta.jms.Message;
import jakarta.jms.Queue;
import jakarta.jms.Session;
import jakarta.jms.Topic;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.jms.connection.JmsTransactionManager;
import org.springframework.jms.listener.AbstractMessageListenerContainer;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.transaction.support.ResourceTransactionManager;

/** Keeps a session without a transaction from acknowledging a message that is refused, or that arrives during a stop. */
final class JmsAcknowledgements {
    private static final String TRANSACTION_MANAGER = "transactionManager";

    private JmsAcknowledgements() {}

    /**
     * Replaces automatic acknowledgement with the client's. A message that fails for another reason is still acknowledged.
     *
     * @param guarded the proxy of the container's listener
     */
    static void takeOver(AbstractMessageListenerContainer container, Advised guarded) {
        if (canTakeOver(container) && needsClient(container)) {
            container.setSessionAcknowledgeMode(Session.CLIENT_ACKNOWLEDGE);
            guarded.addAdvice(0, (MethodInterceptor) JmsAcknowledgements::acknowledgeFailure);
        }
    }

    /** A simple container has already opened its sessions. */
    private static boolean canTakeOver(AbstractMessageListenerContainer container) {
        return container instanceof DefaultMessageListenerContainer && transactionManager(container) == null;
    }

    private static @Nullable Object acknowledgeFailure(MethodInvocation call) throws Throwable {
        try {
            return call.proceed();
        } catch (Throwable failure) {
            if (!Causes.include(failure, NotHolderException.class)
                    && call.getArguments().length > 0
                    && call.getArguments()[0] instanceof Message message) {
                try {
                    message.acknowledge();
                } catch (JMSException | RuntimeException e) {
                    failure.addSuppressed(e);
                }
            }
            throw failure;
        }
    }

    /** Like {@link #check}, for a container that gets the guard, and with it {@link #takeOver}. */
    static void checkGuarded(String listener, AbstractMessageListenerContainer container, SetupProblems problems) {
        if (!canTakeOver(container)) {
            check(listener, container, problems);
        }
    }

    /** Refuses a container that acknowledges too early. Ignores any other object. */
    static void check(String listener, Object candidate, SetupProblems problems) {
        if (candidate instanceof AbstractMessageListenerContainer container && acknowledgesEarly(container)) {
            problems.add(new LeaseConfigurationException(
                    "The listener '" + listener + "' follows a lease, but its JMS container has no transacted session."
                            + " A hand-over would lose the messages that it has just received.",
                    "Set sessionTransacted to true on the container or its factory. The broker then also redelivers"
                            + " a message whose listener fails."));
        }
    }

    /** A transaction of JTA or JMS includes the session. A database's transaction commits after the acknowledgement. */
    private static boolean acknowledgesEarly(AbstractMessageListenerContainer container) {
        Object manager = transactionManager(container);
        if (manager == null) {
            return needsClient(container);
        }
        return manager instanceof ResourceTransactionManager
                && !(manager instanceof JmsTransactionManager)
                && !container.isSessionTransacted()
                && keepsMessages(container);
    }

    private static boolean needsClient(AbstractMessageListenerContainer container) {
        int mode = container.getSessionAcknowledgeMode();
        return (mode == Session.AUTO_ACKNOWLEDGE || mode == Session.DUPS_OK_ACKNOWLEDGE)
                && !container.isSessionTransacted()
                && keepsMessages(container);
    }

    private static boolean keepsMessages(AbstractMessageListenerContainer container) {
        return container.isSubscriptionDurable()
                || container.getDestination() instanceof Queue
                || !(container.isPubSubDomain() || container.getDestination() instanceof Topic);
    }

    /** It has no public getter. */
    private static @Nullable Object transactionManager(AbstractMessageListenerContainer container) {
        DirectFieldAccessor fields = new DirectFieldAccessor(container);
        return fields.isReadableProperty(TRANSACTION_MANAGER) ? fields.getPropertyValue(TRANSACTION_MANAGER) : null;
    }
}
