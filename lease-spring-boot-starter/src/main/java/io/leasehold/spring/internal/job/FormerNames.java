package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.internal.work.LeaseJobs;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Takes over the records of one method that Preview 3 has stored. It gave no number to a schedule that was switched off,
 * so the later schedules had lower numbers. Thread-safe.
 */
final class FormerNames {
    private final String method;
    private @Nullable Lease term;
    private Map<String, String> inherited = Map.of();

    FormerNames(String method) {
        this.method = method;
    }

    /**
     * The entry of a schedule, which also reads the record under its former name.
     *
     * @param number its number among the schedules that are switched on
     */
    RecordEntry entry(String name, int number) {
        String former = LeaseJobs.numbered(method, number);
        return former.equals(name)
                ? new RecordEntry(name)
                : new RecordEntry(name, (current, own, schedule) -> newer(own, find(current, former), schedule));
    }

    /** Must precede a schedule's first write in a term, which may overwrite the former record of the next schedule. */
    synchronized void remember(Lease current) {
        if (!current.equals(term)) {
            inherited = RecordEntry.entries(current);
            term = current;
        }
    }

    private synchronized @Nullable JobRecord find(Lease current, String name) {
        remember(current);
        String text = inherited.get(RecordEntry.keyOf(name));
        return text == null ? null : JobRecord.parse(text);
    }

    private static @Nullable JobRecord newer(@Nullable JobRecord own, @Nullable JobRecord former, String schedule) {
        if (former == null || !former.schedule().equals(schedule)) {
            return own;
        }
        boolean ownIsCurrent = own != null
                && own.schedule().equals(schedule)
                && !former.updated().isAfter(own.updated());
        return ownIsCurrent ? own : former;
    }
}
