package io.leasehold.jdbc;

import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One statement, and its answer to whoever waits for it. */
final class Call<T extends @Nullable Object> {
    private final Sessions.Work<T> work;
    private final CompletableFuture<T> answer = new CompletableFuture<>();
    private Runnable outcome = () -> {};
    private @Nullable Session used;
    private boolean givenUp;

    Call(Sessions.Work<T> work) {
        this.work = work;
    }

    CompletableFuture<T> answer() {
        return answer;
    }

    /** Passes the result of {@link #run} to the caller. */
    void complete() {
        outcome.run();
    }

    /** Returns whether the connection can be used again. */
    boolean run(Session session) {
        if (!use(session)) {
            return true;
        }
        boolean sound = false;
        try {
            T result = work.run(session);
            outcome = () -> answer.complete(result);
            sound = true;
        } catch (Throwable e) {
            outcome = () -> answer.completeExceptionally(e);
            if (e instanceof SQLException failure && SqlFailure.of(failure) == SqlFailure.READ_ONLY) {
                // It may lead to a primary that was replaced, and the pool would hand it out again.
                session.abort();
            }
        }
        return use(null) && sound;
    }

    /** Returns whether anybody waits for the answer. */
    private synchronized boolean use(@Nullable Session session) {
        used = session;
        return !givenUp;
    }

    /** Holds up the end of the call, so that a connection which runs another one is not aborted. */
    synchronized void giveUp() {
        givenUp = true;
        if (used != null) {
            used.abort();
        }
    }
}
