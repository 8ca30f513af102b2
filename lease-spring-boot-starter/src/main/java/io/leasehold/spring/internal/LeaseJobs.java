package io.leasehold.spring.internal;

import io.leasehold.Lease;
import io.leasehold.spring.JobStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The scheduled jobs that follow one lease, from its application context and from child contexts. Thread-safe. */
public final class LeaseJobs {
    /** One schedule of one method. */
    public interface Entry {
        /** Called with each new term, and with null when it ends. */
        void onTerm(@Nullable Lease term);

        boolean isCancelled();

        JobStatus status();
    }

    private final Map<String, Entry> jobs = new ConcurrentSkipListMap<>();
    private @Nullable Lease term;

    /** Adds a job. The factory receives its name, with a number if another job has that name. */
    public synchronized <J extends Entry> J add(String name, Function<String, J> factory) {
        jobs.values().removeIf(Entry::isCancelled);
        String unique = name;
        for (int number = 2; jobs.containsKey(unique); number++) {
            unique = name + "#" + number;
        }
        J job = factory.apply(unique);
        jobs.put(unique, job);
        job.onTerm(term);
        return job;
    }

    /** To be called once the calls of a term are admitted without delay, and with null when it ends. */
    public synchronized void onTerm(@Nullable Lease current) {
        term = current;
        jobs.values().forEach(job -> job.onTerm(current));
    }

    /** Takes no lock, because the start of a term may be writing to the state. */
    public List<JobStatus> status() {
        return jobs.values().stream()
                .filter(job -> !job.isCancelled())
                .map(Entry::status)
                .toList();
    }
}
