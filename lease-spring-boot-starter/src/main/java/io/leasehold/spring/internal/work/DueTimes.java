package io.leasehold.spring.internal.work;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.internal.state.TransactionalState;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The cron times that a leader leaves to the next epoch when it stops in order. The protocol page has the stored format. */
public final class DueTimes {
    private static final Logger LOG = LoggerFactory.getLogger(DueTimes.class);
    private static final String DUE = ReservedEntries.PREFIX + "due/";

    /**
     * What one job leaves.
     *
     * @param since the job's first time for which the leader has begun no run
     * @param until the end of the hand-over
     */
    public record Due(Instant since, Instant until) {}

    private DueTimes() {}

    /** Writes all jobs' times at once, and nothing if there are none. Doesn't throw. */
    static void store(Lease term, Map<String, Due> byJob) {
        if (byJob.isEmpty()) {
            return;
        }
        Map<String, String> entries = new HashMap<>();
        byJob.forEach((job, due) ->
                entries.put(DUE + job, "epoch=" + term.epoch() + ";since=" + due.since + ";until=" + due.until));
        try {
            Set<String> obsolete = new HashSet<>(state(term).acknowledged().keySet());
            obsolete.removeIf(key -> !key.startsWith(DUE) || entries.containsKey(key));
            state(term).commitAlone(entries, obsolete);
        } catch (RuntimeException e) {
            LOG.debug("{}: the due times of the jobs {} can't be left to the next leader", term, byJob.keySet(), e);
        }
    }

    /** The first time that the previous epoch has left to this one. Null if there is none, or the hand-over took too long. */
    public static @Nullable Instant leftTo(Lease term, String job, Instant now) {
        try {
            Map<String, String> fields = new HashMap<>();
            for (String field :
                    state(term).acknowledged().getOrDefault(DUE + job, "").split(";", -1)) {
                String[] parts = field.split("=", 2);
                fields.put(parts[0], parts[parts.length - 1]);
            }
            return Long.toString(term.epoch() - 1).equals(fields.get("epoch"))
                            && !now.isAfter(Instant.parse(fields.getOrDefault("until", "")))
                    ? Instant.parse(fields.getOrDefault("since", ""))
                    : null;
        } catch (DateTimeException | NotHolderException damagedOrEnded) {
            return null;
        }
    }

    private static TransactionalState state(Lease term) {
        return (TransactionalState) term.state();
    }
}
