package io.leasehold.spring.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Counts a leader's renewals, so that a test can show that something hasn't happened meanwhile. */
@NullMarked
public final class Renewals {
    private static final int COUNT = 3;

    private Renewals() {}

    /** Waits for three renewals. Fails if the current term ends first. */
    public static void awaitSome(LeaderLease leader) {
        long epoch = leader.requireEpoch();
        Set<@Nullable Instant> confirmations = new HashSet<>();
        await().until(() -> {
            assertThat(leader.requireEpoch()).isEqualTo(epoch);
            confirmations.add(leader.status().lastConfirmed());
            return confirmations.size() > COUNT;
        });
    }
}
