package io.leasehold.spring.integration;

import io.leasehold.spring.internal.listener.ListenerNames;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;

/**
 * All endpoints of one Spring Integration role, as one container.
 *
 * <p>It publishes {@link OnGrantedEvent} after all endpoints have started, and a matching {@link OnRevokedEvent} after
 * all have stopped. An earlier event would make Spring Integration's role controller stop all endpoints while messages
 * are still passing between them.
 */
final class IntegrationEndpoints extends EndpointGroup {
    private static final Logger LOG = LoggerFactory.getLogger(IntegrationEndpoints.class);

    private final ApplicationEventPublisher events;
    private final String role;
    private final Context leaderContext = new LeaseContext();
    private volatile boolean granted;

    /** Outlasts {@link #granted} until the last message has finished, because its handler may ask the context. */
    private volatile boolean active;

    IntegrationEndpoints(String role, AbstractEndpoint first, ApplicationContext context) {
        super(ListenerNames.ROLE + role, first, true, context);
        this.role = role;
        this.events = context;
    }

    @Override
    protected boolean isRunning() {
        return granted || super.isRunning();
    }

    @Override
    protected void start() {
        active = true;
        super.start();
        granted = true;
        publish(new OnGrantedEvent(this, leaderContext, role));
    }

    @Override
    protected void stop(Runnable whenStopped) {
        boolean revoked = granted;
        granted = false;
        super.stop(() -> {
            if (revoked) {
                active = false;
                publish(new OnRevokedEvent(this, leaderContext, role));
            }
            whenStopped.run();
        });
    }

    private void publish(ApplicationEvent event) {
        try {
            events.publishEvent(event);
        } catch (RuntimeException e) {
            LOG.error("Role {}: a listener of {} failed", role, event.getClass().getSimpleName(), e);
        }
    }

    /** The leader context that an event passes to its listeners. */
    private final class LeaseContext implements Context {

        @Override
        public boolean isLeader() {
            return active && lease().isHeld();
        }

        /** Steps down without waiting for the work to stop. */
        @Override
        public void yield() {
            lease().stepDown();
        }

        @Override
        public String getRole() {
            return role;
        }

        @Override
        public String toString() {
            return "LeaseContext[role=" + role + "]";
        }
    }
}
