package io.leasehold.spring.jms;

import io.leasehold.spring.internal.setup.PrivateFields;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import jakarta.jms.Queue;
import jakarta.jms.Session;
import jakarta.jms.Topic;
import org.springframework.jms.connection.JmsTransactionManager;
import org.springframework.jms.listener.AbstractMessageListenerContainer;
import org.springframework.transaction.support.ResourceTransactionManager;

/**
 * Refuses a session that would acknowledge a message that is refused, or that arrives during a stop. Switching it to client
 * acknowledgement would change what happens to failed messages.
 */
final class JmsAcknowledgements {

    private JmsAcknowledgements() {}

    /** Refuses a container that acknowledges too early. Ignores any other object. */
    static void check(String listener, Object candidate, SetupProblems problems) {
        if (candidate instanceof AbstractMessageListenerContainer container
                && !container.isSessionTransacted()
                && keepsMessages(container)
                && Boolean.TRUE.equals(problems.attempt(() -> acknowledgesEarly(container)))) {
            problems.add(
                    new LeaseConfigurationException(
                            "The listener '" + listener
                                    + "' follows a lease, but its JMS container has no transacted session."
                                    + " A hand-over would lose the messages that it has just received.",
                            "Set sessionTransacted to true on the container or its factory. The broker then also redelivers"
                                    + " a message whose listener fails. If your provider has no transactions, use client acknowledgement."));
        }
    }

    /** A transaction of JTA or JMS includes the session. A database's transaction commits after the acknowledgement. */
    private static boolean acknowledgesEarly(AbstractMessageListenerContainer container) {
        PrivateFields.check(container);
        Object manager = PrivateFields.read(container, "transactionManager");
        int mode = container.getSessionAcknowledgeMode();
        return manager == null
                ? mode == Session.AUTO_ACKNOWLEDGE || mode == Session.DUPS_OK_ACKNOWLEDGE
                : manager instanceof ResourceTransactionManager && !(manager instanceof JmsTransactionManager);
    }

    private static boolean keepsMessages(AbstractMessageListenerContainer container) {
        return container.isSubscriptionDurable()
                || container.getDestination() instanceof Queue
                || !(container.isPubSubDomain() || container.getDestination() instanceof Topic);
    }
}
