package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.NotHolderException;
import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.Internals;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.work.Admission.Caller;
import io.leasehold.spring.internal.work.CallLimit;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateFenceException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.support.GenericApplicationContext;

/** Work is let in only between the begin of a term's work and the moment when all of it has been seen to end. */
class AdmissionTest {
    private final LeaderLease lease = new LeaderLease(Replica.SETTINGS, MemoryStores.lease(), null);
    private final GenericApplicationContext context = new GenericApplicationContext();
    private final ContainerGroup listeners =
            Groups.create(lease, 1, TestClock.running().runtime(Runnable::run));

    @BeforeEach
    void lead() {
        context.refresh();
        lease.start();
        await().until(lease::isHeld);
    }

    @AfterEach
    void close() {
        lease.close();
        context.close();
    }

    @Test
    void nothingIsLetInBeforeTheWorkOfATermBegins() {
        assertThat(listeners.admission().beginCall(Caller.UNKNOWN, "a job", new CallLimit(null)))
                .isFalse();

        listeners.beginTerm(lease.current().orElseThrow());
        assertThat(listeners.admission().beginCall(Caller.UNKNOWN, "a job", new CallLimit(null)))
                .isTrue();
        listeners.admission().endCall();
    }

    @Test
    void aCallFromARunningMessageIsAdmittedDuringAStepDown() {
        CountDownLatch stopped = new CountDownLatch(1);
        LeaderLease draining = new LeaderLease(
                LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build(), MemoryStores.lease(), null);
        draining.addListener(new LeaseListener() {
            @Override
            public void onAcquired(Lease begun) {}

            @Override
            public void onSurrendered(Lease ended, SurrenderReason reason) {
                await().until(() -> stopped.getCount() == 0);
            }
        });
        draining.start();
        await().until(draining::isHeld);
        Lease term = draining.current().orElseThrow();
        ContainerGroup followers =
                Groups.create(draining, 1, TestClock.running().runtime(Runnable::run));
        followers.beginTerm(term);
        ListenerContainer container = new ListenerContainer("orders", new FakeContainer("orders"));
        Internals.adapterOf(container).gate().join(followers);

        container.enter();
        draining.stepDown();
        assertThat(followers.admission().beginCall(Caller.SCHEDULER, "a job", new CallLimit(null)))
                .isFalse();
        assertThat(followers.admission().beginCall(Caller.WORK, "a job", new CallLimit(null)))
                .isTrue();
        followers.admission().endCall();
        container.leave();
        assertThat(followers.admission().beginCall(Caller.UNKNOWN, "a job", new CallLimit(null)))
                .isFalse();
        stopped.countDown();
        draining.close();
    }

    @Test
    void aMessageThatFailsInADrainingTermIsRefused() {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        try (LeaderLease draining = new LeaderLease(
                LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build(), MemoryStores.lease(), null)) {
            draining.addListener(new LeaseListener() {
                @Override
                public void onAcquired(Lease begun) {}

                @Override
                public void onSurrendered(Lease ended, SurrenderReason reason) {
                    stopped.join();
                }
            });
            draining.start();
            await().until(() -> draining.isHeld() && draining.counts().acquired() == 1);
            ContainerGroup group =
                    Groups.create(draining, 1, TestClock.running().runtime(Runnable::run));
            group.beginTerm(draining.current().orElseThrow());
            ContainerAdapter container =
                    Internals.adapterOf(new ListenerContainer("orders", new FakeContainer("orders")));
            container.gate().join(group);
            StateFenceException edited = new StateFenceException("state", 1);

            container.admit();
            try {
                // In a healthy term, the exception is from another lease and goes to the error handler.
                container.refuseIfTermEnded(edited);
                draining.stepDown();
                assertThat(group.report().status().refusedMessages()).isZero();

                assertThatThrownBy(() -> container.refuseIfTermEnded(edited)).isInstanceOf(NotHolderException.class);
                assertThatThrownBy(() -> container.refuseIfTermEnded(new SQLException("Connection closed: secret")))
                        .isInstanceOf(NotHolderException.class)
                        .hasMessageContaining("SQLException")
                        .hasMessageNotContaining("secret");
                assertThat(group.report().status().refusedMessages()).isEqualTo(2);
            } finally {
                container.gate().leave();
                stopped.complete(null);
            }
        }
    }

    @Test
    void aStopDoesNotWaitForTheMessagesOfARestartedContainer() {
        FakeContainer started = new FakeContainer("orders");
        ListenerContainer container = new ListenerContainer("orders", started) {
            @Override
            protected void stop(Runnable whenStopped) {
                awaitQuiet();
                whenStopped.run();
            }
        };
        container.enter();
        started.start();
        AtomicBoolean stopped = new AtomicBoolean();
        Internals.adapterOf(container).stop(() -> stopped.set(true));
        assertThat(stopped).isTrue();
    }

    @Test
    void nothingIsLetInOnceAllWorkHasBeenSeenToEnd() {
        Lease term = lease.current().orElseThrow();
        listeners.beginTerm(term);
        listeners.beginStop();
        listeners.awaitStopped();

        assertThat(term.isSurrendering()).isFalse();
        assertThat(listeners.admission().beginCall(Caller.UNKNOWN, "a job", new CallLimit(null)))
                .isFalse();
        assertThat(listeners.report().status().inFlight()).isZero();
    }
}
