package io.leasehold.spring.integration;

import io.leasehold.LeaderLease;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.ListenerNames;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.Phased;
import org.springframework.context.SmartLifecycle;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.AbstractPollingEndpoint;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;

/**
 * All endpoints of one role of Spring Integration, as one container: they start in the order of their phases and stop in the
 * reverse of it, so that what a source emits finds its consumers there. Spring Integration's own events go with that, in
 * strict pairs and never on a thread of the lease: granted once all have started, revoked once all have stopped. Its role
 * controller hears these events, and would stop all endpoints at once, with messages on their way between them.
 */
final class IntegrationEndpoints extends ListenerContainer {
    private static final Logger LOG = LoggerFactory.getLogger(IntegrationEndpoints.class);

    private final ApplicationEventPublisher events;
    private final String role;
    private final List<AbstractEndpoint> endpoints;
    private volatile boolean granted;
    private volatile boolean stopping;

    /** Of one role, of which there is at least one endpoint. */
    IntegrationEndpoints(String role, List<AbstractEndpoint> ofRole, ApplicationEventPublisher events) {
        super(ListenerNames.ROLE + role, ofRole.get(0));
        this.role = role;
        this.endpoints = ofRole.stream()
                .sorted(Comparator.comparingInt(Phased::getPhase))
                .toList();
        this.events = events;
    }

    @Override
    protected void holdBack() {
        for (AbstractEndpoint endpoint : endpoints) {
            endpoint.setAutoStartup(false);
            IntegrationChannel.guard(endpoint, this);
        }
    }

    @Override
    protected boolean startsByItself() {
        return endpoints.stream().anyMatch(SmartLifecycle::isAutoStartup);
    }

    /** While it is being stopped it counts as stopped already: whoever waits for that waits for the callback too. */
    @Override
    protected boolean isRunning() {
        return granted || (!stopping && endpoints.stream().anyMatch(SmartLifecycle::isRunning));
    }

    @Override
    protected void start() {
        endpoints.forEach(SmartLifecycle::start);
        granted = true;
        publish(new OnGrantedEvent(this, new LeaseContext(lease(), role), role));
    }

    @Override
    protected void stop(Runnable whenStopped) {
        stopping = true;
        boolean revoked = granted;
        granted = false;
        try {
            List<AbstractEndpoint> reversed = new ArrayList<>(endpoints);
            Collections.reverse(reversed);
            for (AbstractEndpoint endpoint : reversed) {
                stop(endpoint);
                // What a source has sent may be on its way to those that are stopped next.
                awaitQuiet();
            }
            if (revoked) {
                publish(new OnRevokedEvent(this, new LeaseContext(lease(), role), role));
            }
        } finally {
            stopping = false;
        }
        whenStopped.run();
    }

    private void stop(AbstractEndpoint endpoint) {
        try {
            if (endpoint instanceof AbstractPollingEndpoint polling) {
                // It would interrupt the message at hand.
                long usual = polling.getMaxMessagesPerPoll();
                polling.setMaxMessagesPerPoll(0);
                try {
                    awaitQuiet();
                    polling.stop();
                } finally {
                    polling.setMaxMessagesPerPoll(usual);
                }
            } else {
                endpoint.stop();
            }
        } catch (RuntimeException e) {
            // It still counts as running, and so is stopped again.
            LOG.warn("Endpoint {} of role {} could not be stopped", endpoint.getComponentName(), role, e);
        }
    }

    private void publish(ApplicationEvent event) {
        try {
            events.publishEvent(event);
        } catch (RuntimeException e) {
            LOG.error("Role {}: a listener of {} failed", role, event.getClass().getSimpleName(), e);
        }
    }

    /** What an event offers to whoever hears it. */
    private record LeaseContext(LeaderLease lease, String role) implements Context {

        @Override
        public boolean isLeader() {
            return lease.isHeld();
        }

        /** Returns before the surrender is over. */
        @Override
        public void yield() {
            lease.stepDown();
        }

        @Override
        public String getRole() {
            return role;
        }
    }
}
