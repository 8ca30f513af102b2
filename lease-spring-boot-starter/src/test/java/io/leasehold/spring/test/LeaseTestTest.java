package io.leasehold.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.support.Poller;
import io.leasehold.state.LeaderState;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;

@SpringBootTest(
        classes = LeaseTestTest.Application.class,
        properties = {"lease.name=orders", "lease.listeners=poller"})
@LeaseTest
@TestPropertySource(properties = {"lease.ttl=1h", "lease.drain-timeout=10m"})
@DirtiesContext
class LeaseTestTest {
    @Autowired
    private TestClock clock;

    @Autowired
    private LeaderLease application;

    @Autowired
    private LeaderState state;

    @Autowired
    private SmartLifecycle poller;

    @Autowired
    private Losses losses;

    @BeforeEach
    void forgetLosses() {
        losses.reasons.clear();
    }

    @Test
    void everyTestBeginsAsAStandby() {
        assertThat(application.isHeld()).isFalse();
        assertThat(poller.isRunning()).isFalse();
    }

    @RepeatedTest(2)
    void everyTestBeginsWithoutCheckpoints(TestLease lease) {
        assertThat(lease.stateStore().snapshot()).isEmpty();
        lease.grant();
        assertThat(state.entries()).isEmpty();
        state.commit("a", "1");
    }

    @Test
    void grantMakesTheApplicationLeadAndStartsItsListeners(TestLease lease) {
        assertThat(lease.grant()).isSameAs(application);
        assertThat(application.isHeld()).isTrue();
        assertThat(poller.isRunning()).isTrue();

        state.commit("a", "1");
        assertThat(lease.stateStore().snapshot()).containsEntry("a", "1");
    }

    @Test
    void revokeEndsTheTermAndStopsTheListeners(TestLease lease) {
        lease.grant();
        lease.revoke();

        assertThat(application.isHeld()).isFalse();
        assertThat(poller.isRunning()).isFalse();
        assertThat(losses.reasons).containsExactly(SurrenderReason.SUPERSEDED);
        assertThatExceptionOfType(NotHolderException.class).isThrownBy(() -> state.commit("a", "2"));
    }

    @Test
    void aFrozenLeaderStepsDownByItself(TestLease lease) {
        lease.grant();
        lease.freeze();
        assertThat(application.isHeld()).isTrue();

        await().until(() -> !application.status().reachable());
        clock.advance(Duration.ofMinutes(50));
        await().until(() -> !application.isHeld());
        await().until(() -> !poller.isRunning());
        assertThat(losses.reasons).containsExactly(SurrenderReason.UNCONFIRMED);
        assertThat(application.status().reachable()).isFalse();
    }

    @Test
    void aFreezeThatIsShortEndsNothing(TestLease lease) {
        long epoch = lease.grant().requireEpoch();
        lease.freeze();
        await().until(() -> !application.status().reachable());
        lease.thaw();
        await().until(() -> application.status().reachable());
        assertThat(application.requireEpoch()).isEqualTo(epoch);
    }

    @Test
    void aFencedLeaderCannotCommitAndStepsDown(TestLease lease) {
        lease.grant();
        lease.fence();

        assertThat(application.isHeld()).isFalse();
        assertThatThrownBy(() -> state.commit("a", "3")).isInstanceOf(NotHolderException.class);
        await().until(() -> !application.isHeld() && !poller.isRunning());
        await().untilAsserted(() -> assertThat(losses.reasons).containsExactly(SurrenderReason.FENCED));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFencedLeaderLeadsAgainWithItsCheckpoints(boolean frozen, TestLease lease) {
        long first = lease.grant().requireEpoch();
        state.commit("a", "1");
        if (frozen) {
            lease.freeze();
        }
        lease.fence();

        assertThat(lease.grant().requireEpoch()).isGreaterThan(first);
        assertThat(poller.isRunning()).isTrue();
        assertThat(state.entries()).containsOnlyKeys("a");
    }

    @Test
    void aFencedStandbyCanLead(TestLease lease) {
        lease.fence();

        assertThat(lease.grant().isHeld()).isTrue();
    }

    @RepeatedTest(2)
    void aRestEndsWithItsTest(TestLease lease) {
        assertThat(application.status().resting()).isZero();
        lease.grant().rest(Duration.ofDays(1));
        await().until(() -> !application.isHeld());
    }

    @Test
    void epochsRiseFromTermToTerm(TestLease lease) {
        long first = lease.grant().requireEpoch();
        lease.revoke();
        assertThat(lease.grant().requireEpoch()).isGreaterThan(first + 1);
    }

    static final class Losses {
        private final List<SurrenderReason> reasons = new CopyOnWriteArrayList<>();

        @EventListener
        void on(LeadershipLost event) {
            reasons.add(event.reason());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(LeaseAutoConfiguration.class)
    static class Application {

        @Bean
        static TestClock clock() {
            return TestClock.running();
        }

        @Bean
        Losses losses() {
            return new Losses();
        }

        @Bean
        SmartLifecycle poller() {
            return new Poller();
        }
    }
}
