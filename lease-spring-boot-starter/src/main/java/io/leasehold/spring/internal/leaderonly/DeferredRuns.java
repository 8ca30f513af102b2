package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.spring.internal.work.Admission;
import io.leasehold.spring.internal.work.Admission.Caller;
import io.leasehold.spring.internal.work.CallLimit;
import io.leasehold.spring.internal.work.LeaseWork;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;

/**
 * Runs a job on a worker for callers that can't run it themselves. A run serves all requests that were made before it
 * began, and a hand-over waits for it. Thread-safe.
 */
final class DeferredRuns {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    /** @param dequeue ends the hand-over's wait for the request */
    private record Request(Caller caller, Runnable dequeue) {}

    /** The jobs that have a worker. Its lock also guards their requests. */
    private final List<Job> jobs = new ArrayList<>();

    /**
     * Requests a run for the time after the thread's transaction, unless that rolls back. To be called in an admitted call.
     *
     * @return false if the term accepts no further work
     */
    boolean request(ProxyMethodInvocation call, LeaderOnlyMethod method, LeaseWork lease, CallLimit limit) {
        Runnable dequeue = lease.admission().queueCall();
        if (dequeue == null) {
            return false;
        }
        Request request = new Request(lease.admission().queuedCaller(), dequeue);
        Job job = new Job(call, method, lease, limit);
        ThreadTransaction.afterEnd(() -> add(job, request), dequeue);
        return true;
    }

    private void add(Job called, Request request) {
        Job job;
        synchronized (jobs) {
            job = jobs.stream().filter(called::isSameAs).findFirst().orElse(called);
            job.merge(request);
            if (!job.equals(called)) {
                return;
            }
            jobs.add(job);
        }
        if (!job.lease.runtime().tryRun(job::runAll)) {
            for (Request dropped = job.next(); dropped != null; dropped = job.next()) {
                dropped.dequeue.run();
            }
        }
    }

    private final class Job {
        private final Object proxy;
        private final Method called;
        private final LeaderOnlyMethod method;
        private final LeaseWork lease;
        private final CallLimit limit;
        private @Nullable Request waiting;

        Job(ProxyMethodInvocation call, LeaderOnlyMethod method, LeaseWork lease, CallLimit limit) {
            this.proxy = call.getProxy();
            this.called = call.getMethod();
            this.method = method;
            this.lease = lease;
            this.limit = limit;
        }

        @SuppressWarnings("ReferenceEquality")
        boolean isSameAs(Job other) {
            return proxy == other.proxy && method.equals(other.method);
        }

        /** Keeps the later request, because the earlier one may belong to a term that has ended. */
        void merge(Request request) {
            Request earlier = waiting;
            boolean ofWork = earlier != null && earlier.caller == Caller.WORK_QUEUE;
            waiting = ofWork ? new Request(Caller.WORK_QUEUE, request.dequeue) : request;
            if (earlier != null) {
                earlier.dequeue.run();
            }
        }

        /** Takes the waiting request. Without one, the job gives up its worker. */
        @Nullable
        Request next() {
            synchronized (jobs) {
                Request next = waiting;
                waiting = null;
                if (next == null) {
                    jobs.remove(this);
                }
                return next;
            }
        }

        void runAll() {
            for (Request request = next(); request != null; request = next()) {
                try {
                    run(request);
                } catch (Throwable failure) {
                    LOG.error("Lease {}: a deferred run of the job {} has failed", lease.name(), method, failure);
                }
            }
        }

        private void run(Request request) throws Throwable {
            Admission admission = lease.admission();
            CompletableFuture<Void> prepared = admission.endOfPreparation();
            if (prepared != null) {
                // It ends with the term at the latest. A call would give up sooner.
                prepared.join();
            }
            try {
                if (!admission.beginCall(request.caller, method, limit)) {
                    lease.counts().countSkippedCall();
                    LOG.warn("Lease {}: the term has ended before a deferred run of the job {}", lease.name(), method);
                    return;
                }
            } finally {
                request.dequeue.run();
            }
            try {
                AopUtils.invokeJoinpointUsingReflection(proxy, called, new Object[0]);
            } finally {
                admission.endCall();
            }
        }
    }
}
