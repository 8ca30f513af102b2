package io.leasehold.spring.pubsub.internal;

import com.google.api.gax.core.ExecutorProvider;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.DefaultSubscriberFactory;
import io.leasehold.internal.Workers;
import io.leasehold.internal.telemetry.Failures;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * The threads on which Google's client calls a handler, from one start of a listener to its stop. Retries use them too, because the
 * application may have chosen their number. Thread-safe.
 */
public final class ClientThreads {
    private static final Logger LOG = LoggerFactory.getLogger(ClientThreads.class);

    private final Supplier<Executor> executor;

    public ClientThreads(PubSubTemplate template, String subscription) {
        this.executor = SingletonSupplier.of(() -> {
            DefaultSubscriberFactory factory = FlowControls.unwrap(template.getSubscriberFactory());
            ExecutorProvider provider = factory == null ? null : factory.getExecutorProvider(subscription);
            return provider != null && !provider.shouldAutoClose() ? provider.getExecutor() : new Substitute();
        });
    }

    /** Runs a task on the calling thread, which is the client's. */
    public void runHere(Runnable task) {
        if (executor.get() instanceof Substitute substitute) {
            substitute.runOnClient(task);
        } else {
            task.run();
        }
    }

    /** Runs a task on another thread. Returns false if there is none. */
    public boolean tryRun(Runnable task) {
        try {
            executor.get().execute(task);
            return true;
        } catch (RuntimeException | Error e) {
            Failures.log(LOG, "Can't get a thread for a failed Pub/Sub message; retrying", e);
            return false;
        }
    }

    /** Stands in for threads that only the subscriber can reach. It allows one call for each of them that has appeared. */
    private static final class Substitute implements Executor {
        private final Set<Long> seen = ConcurrentHashMap.newKeySet();
        private final Semaphore calls = new Semaphore(0, true);
        private final ThreadPoolExecutor pool = new ThreadPoolExecutor(
                1, Integer.MAX_VALUE, 3, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), Workers.daemons("lease-retry"));

        Substitute() {
            pool.allowCoreThreadTimeOut(true);
        }

        void runOnClient(Runnable task) {
            if (seen.add(Thread.currentThread().threadId())) {
                pool.setCorePoolSize(seen.size());
                calls.release();
            }
            run(task);
        }

        @Override
        public void execute(Runnable task) {
            pool.execute(() -> run(task));
        }

        /** The wait ends with a running call of the handler. */
        private void run(Runnable task) {
            calls.acquireUninterruptibly();
            try {
                task.run();
            } finally {
                calls.release();
            }
        }
    }
}
