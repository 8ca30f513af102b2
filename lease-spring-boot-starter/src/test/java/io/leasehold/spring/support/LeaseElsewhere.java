package io.leasehold.spring.support;

import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.file.FileStores;
import java.nio.file.Path;
import java.time.Duration;

/** Holds a lease on behalf of another process, so that the replicas of a test stand by. */
public final class LeaseElsewhere {
    /** Longer than any machine that is busy with tests stands still. */
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build();

    private LeaseElsewhere() {}

    /** Returns when it is held; closing it releases it. */
    public static LeaderLease hold(Path directory) {
        LeaderLease other = new LeaderLease(
                SETTINGS,
                FileStores.lease(directory, "orders", FileStores.Options.DEFAULTS),
                FileStores.state(directory.resolve("state"), "orders", FileStores.Options.DEFAULTS));
        other.start();
        await().until(other::isHeld);
        return other;
    }
}
