package io.leasehold;

import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.PreparedWrite;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.util.Optional;

/** A lease store that runs what a test says around its calls: to hang, to fail, to act. Safe for use by several threads. */
public class HookedLeaseStore implements LeaseStore {
    private final LeaseStore store;
    public volatile Runnable beforeRead = () -> {};
    public volatile Runnable afterRead = () -> {};
    public volatile Runnable beforeWrite = () -> {};
    public volatile Runnable afterWrite = () -> {};
    public volatile Runnable beforeWatch = () -> {};
    volatile Runnable afterWatch = () -> {};
    public volatile Runnable onWatchClose = () -> {};
    public volatile boolean watched;

    public HookedLeaseStore(LeaseStore store) {
        this.store = store;
    }

    @Override
    public LeaseSnapshot read() throws LeaseStoreException {
        beforeRead.run();
        LeaseSnapshot found = store.read();
        afterRead.run();
        return found;
    }

    @Override
    public void initialize() throws LeaseStoreException {
        store.initialize();
    }

    @Override
    public Optional<PreparedWrite> prepare(LeaseSnapshot expected, LeaseRecord own) throws LeaseStoreException {
        return store.prepare(expected, own)
                .map(read -> new PreparedWrite(read.finding(), read.failure(), next -> write(read::write, next)));
    }

    @Override
    public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
        return write(record -> store.replace(expected, record), next);
    }

    /** Every write passes here, prepared or not. */
    public WriteOutcome write(PreparedWrite.Writer writer, LeaseRecord next) throws LeaseStoreException {
        beforeWrite.run();
        WriteOutcome outcome = writer.write(next);
        afterWrite.run();
        return outcome;
    }

    @Override
    public Closeable watch(Runnable onChange) {
        beforeWatch.run();
        Closeable watch = store.watch(onChange);
        afterWatch.run();
        watched = true;
        return () -> {
            onWatchClose.run();
            watched = false;
            watch.close();
        };
    }

    @Override
    public String location() {
        return store.location();
    }
}
