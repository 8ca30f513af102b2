package io.leasehold.spring.simulation;

import java.util.List;
import java.util.stream.Stream;

/** What a scenario is made of. */
enum Choice {
    CRON(Kind.WORK),
    LONG_CRON(Kind.WORK),
    CRON_CATCH_UP(Kind.WORK),
    LONG_CRON_CATCH_UP(Kind.WORK),
    INTERVAL(Kind.WORK),
    LONG_INTERVAL(Kind.WORK),
    INTERVAL_CATCH_UP(Kind.WORK),
    LONG_INTERVAL_CATCH_UP(Kind.WORK),
    STREAM(Kind.WORK),
    LISTENER(Kind.WORK),
    FOR_EACH(Kind.WORK),
    PARTITION_STREAM(Kind.WORK),

    REQUIRES_NEW(Kind.AROUND),
    AFTER_COMMIT(Kind.AROUND),
    RETRYABLE(Kind.AROUND),
    ASYNC(Kind.AROUND),
    NESTED(Kind.AROUND),
    NESTED_ON_ANOTHER_THREAD(Kind.AROUND),
    REPEATABLE_READ(Kind.AROUND),
    /** A controller calls the jobs, and the loop over the partitions, just before and during their scheduled runs. */
    CALLS_BY_HAND(Kind.AROUND),

    /** It has a job of its own, and the stream follows it. */
    SECOND_LEASE(Kind.AROUND),

    DEPLOY(Kind.EVENT),

    /** Spring doesn't wait for the work, and interrupts it. */
    HASTY_DEPLOY(Kind.EVENT),
    STEP_DOWN(Kind.EVENT),
    CRASH(Kind.EVENT),
    FREEZE(Kind.EVENT),
    RESTART(Kind.EVENT),
    SHORT_OUTAGE(Kind.EVENT),
    LONG_OUTAGE(Kind.EVENT),
    LOST_ANSWER(Kind.EVENT),
    SOURCE_DOWN(Kind.EVENT),
    THROW_CHECKED(Kind.EVENT),
    THROW_UNCHECKED(Kind.EVENT),
    THROW_ERROR(Kind.EVENT),
    /** One call blocks for longer than its limit. */
    HANG(Kind.EVENT),
    /** The listener's container keeps running without a connection, as a client that reconnects by itself does. */
    LEADER_LOSES_SOURCE(Kind.EVENT),
    /** It lasts past the drain point, and ends before the deadline. */
    DRAINING_OUTAGE(Kind.EVENT),
    /** An operator pauses one piece of work, or all work of its lease, and resumes it later. */
    PAUSE(Kind.EVENT),
    /** An operator asks for a run of a job, and repeats the request until it has completed. */
    RUN(Kind.EVENT),
    /** Spring Cloud destroys the refresh-scoped settings that the jobs read. */
    REFRESH(Kind.EVENT),

    BYSTANDERS(Kind.ALWAYS);

    enum Kind {
        WORK,
        AROUND,
        EVENT,
        /** Part of each scenario that comes from a seed. */
        ALWAYS
    }

    final Kind kind;

    Choice(Kind kind) {
        this.kind = kind;
    }

    static List<Choice> of(Kind kind) {
        return Stream.of(values()).filter(choice -> choice.kind == kind).toList();
    }
}
