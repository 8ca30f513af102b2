package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.file.LogCapture;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** While an instance can't lead, its log names each cause once, and not only the first. */
class FailureLogTest {
    private static final Duration RENEW = Duration.ofSeconds(2);
    private static final Duration TTL = RENEW.multipliedBy(10);

    @AutoClose
    private final LogCapture log = new LogCapture(Election.class.getPackageName());

    private final HookedLeaseStore store = new HookedLeaseStore(MemoryStores.lease());
    private Runnable beforeOpen = () -> {};
    private final Contender contender = new Contender(
            "a",
            LeaseSettings.builder("orders")
                    .ttl(TTL)
                    .renewInterval(RENEW)
                    .drainTimeout(Duration.ZERO)
                    .build(),
            store,
            new State(),
            new ManualClock());

    private final class State implements StateStore {
        private final StateStore stored = MemoryStores.state();

        @Override
        public StateHead head() {
            return stored.head();
        }

        @Override
        public StateSession open(long epoch, String holder, String leaseId) {
            beforeOpen.run();
            return stored.open(epoch, holder, leaseId);
        }

        @Override
        public Map<String, String> snapshot() {
            return stored.snapshot();
        }

        @Override
        public String location() {
            return stored.location();
        }
    }

    private static Runnable failing(String message) {
        return () -> {
            throw new StateStoreException(message + " (Request ID: 1" + UUID.randomUUID() + ")");
        };
    }

    private void assertTimeoutAndThenTheCause() {
        assertThat(log.warnings())
                .satisfiesExactly(
                        first -> assertThat(first).contains("no answer"),
                        second -> assertThat(second).contains("wrong password"));
    }

    @Test
    void aStandbyLogsTheCauseThatFollowsATimeout() {
        for (String cause : new String[] {"no answer", "wrong password", "no answer"}) {
            store.beforeRead = failing(cause);
            contender.pass(TTL);
        }
        assertTimeoutAndThenTheCause();
    }

    @Test
    void aClaimantLogsTheCauseThatFollowsATimeout() {
        beforeOpen = failing("no answer");
        contender.pass(RENEW);
        beforeOpen = failing("wrong password");
        contender.pass(RENEW.multipliedBy(3));
        assertTimeoutAndThenTheCause();
    }

    @Test
    void aLeaderLogsTheCauseThatFollowsATimeout() {
        contender.settle();
        store.beforeWrite = failing("no answer");
        contender.pass(RENEW.multipliedBy(2));
        store.beforeWrite = failing("wrong password");
        contender.pass(RENEW.multipliedBy(3));
        assertTimeoutAndThenTheCause();
    }

    @Test
    void aClaimThatExpiresNamesTheCause() {
        beforeOpen = failing("wrong password");
        contender.pass(TTL);
        assertThat(log.warnings()).anyMatch(line -> line.matches(".*took too long.*wrong password.*"));
    }

    @Test
    void aClaimThatCannotBeConfirmedIsLogged() {
        contender.store.write = FaultyLeaseStore.Write.CANNOT_BE_CONFIRMED;
        contender.settle();
        assertThat(log.warnings()).singleElement().asString().contains("could not be confirmed", store.location());
    }

    @Test
    void aWrappedNetworkErrorIsNamed() {
        store.beforeRead = () -> {
            throw new StateStoreException("timed out", new IllegalStateException(new UnknownHostException("db")));
        };
        contender.pass(TTL);
        assertThat(log.warnings()).singleElement().asString().contains("UnknownHostException: db");
    }
}
