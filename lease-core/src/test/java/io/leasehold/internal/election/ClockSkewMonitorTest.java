package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.file.LogCapture;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Clocks that differ by a minute let a new instance take the lease from a live leader, so a standby warns before that. */
class ClockSkewMonitorTest {
    private static final Duration RENEW = Duration.ofSeconds(5);

    private final ManualClock clock = new ManualClock();
    private final ManualClock leadersClock = new ManualClock();
    private final LeaseStore store = MemoryStores.lease();
    private final Contender leader = contender("leader", leadersClock);
    private final Contender standby = contender("standby", clock);
    private final LogCapture log = new LogCapture(ClockSkewMonitor.class);

    private Contender contender(String name, ManualClock itsClock) {
        LeaseSettings settings =
                LeaseSettings.builder("orders").renewInterval(RENEW).build();
        return new Contender(name, settings, store, null, itsClock, Runnable::run, List.of());
    }

    @AfterEach
    void endCapture() {
        log.close();
    }

    private void renew(int times) {
        for (int renewal = 0; renewal < times; renewal++) {
            leader.pass(RENEW);
            standby.pass(RENEW);
        }
    }

    @Test
    void aClockSkewNearTheLimitCausesOneWarning() {
        leadersClock.advanceWall(Duration.ofSeconds(35));
        renew(6);
        assertThat(log.warnings()).singleElement().asString().contains(" s. Synchronize the clocks");
    }

    @Test
    void aClockAheadOfTheLeadersAlsoCausesAWarning() {
        clock.advanceWall(Duration.ofSeconds(45));
        renew(6);
        assertThat(log.warnings()).hasSize(1);
    }

    @Test
    void aSmallClockSkewCausesNoWarning() {
        leadersClock.advanceWall(Duration.ofSeconds(24));
        renew(6);
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void oneRenewalThatWasHeldUpIsNotTheClocksFault() {
        renew(2);
        leadersClock.advanceWall(Duration.ofSeconds(-40));
        renew(1);
        leadersClock.advanceWall(Duration.ofSeconds(40));
        renew(3);
        assertThat(log.warnings()).isEmpty();
    }
}
