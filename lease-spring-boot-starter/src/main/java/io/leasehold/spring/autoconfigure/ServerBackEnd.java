package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.Workers;
import io.leasehold.spring.autoconfigure.StartupChecks.Check;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Leases and states on a server. Their {@link StartupChecks} run once all beans exist. */
abstract class ServerBackEnd implements StoreBackEnd, SmartInitializingSingleton, DisposableBean {
    private static final Duration LONGEST_CALL = Duration.ofSeconds(10);
    private static final Duration LONGEST_CHECK = Duration.ofSeconds(5);
    private static final long RETRY_DELAY_S = 2;

    private final StartupChecks startupChecks = new StartupChecks(
            LONGEST_CHECK, CompletableFuture.delayedExecutor(RETRY_DELAY_S, TimeUnit.SECONDS, Workers.SHARED));
    private boolean instantiated;
    private final List<Check> checks = new ArrayList<>();

    abstract LeaseStore newLeaseStore(LeaseSettings settings);

    abstract StateStore newStateStore(LeaseSettings settings);

    @Override
    public final LeaseStore leaseStore(LeaseSettings settings) {
        LeaseStore store = newLeaseStore(settings);
        checkInTime(store::check);
        return store;
    }

    @Override
    public final StateStore stateStore(LeaseSettings settings) {
        StateStore store = newStateStore(settings);
        checkInTime(store::check);
        return store;
    }

    /** How long a call may take: one that hangs leaves room for another before the next renew, and holds up no commit long. */
    static Duration timeout(LeaseSettings settings) {
        Duration half = settings.renewInterval().dividedBy(2);
        return half.compareTo(LONGEST_CALL) > 0 ? LONGEST_CALL : half;
    }

    /** Now where the beans are there already, as with lazy initialization. */
    private void checkInTime(Check check) {
        synchronized (checks) {
            if (!instantiated) {
                checks.add(check);
                return;
            }
        }
        startupChecks.run(List.of(check));
    }

    @Override
    public void afterSingletonsInstantiated() {
        synchronized (checks) {
            instantiated = true;
        }
        startupChecks.run(checks);
    }

    @Override
    public void destroy() {
        startupChecks.close();
    }
}
