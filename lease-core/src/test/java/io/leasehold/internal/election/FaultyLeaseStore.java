package io.leasehold.internal.election;

import io.leasehold.HookedLeaseStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.PreparedWrite;
import io.leasehold.store.PreparedWrite.Finding;
import io.leasehold.store.WriteOutcome;
import java.util.Optional;

/** A lease store whose reads, writes and looks after a write fail when a test says so, and that counts its calls. */
public final class FaultyLeaseStore extends HookedLeaseStore implements CachingLeaseStore {
    /** What becomes of a write. */
    public enum Write {
        PASSES,
        /** It happens, and the look after it fails. */
        CANNOT_BE_CONFIRMED,
        /** It does not happen. */
        FAILS
    }

    int reads;
    public int writes;
    boolean readsFail;
    public Write write = Write.PASSES;

    private final LeaseStore wrapped;

    FaultyLeaseStore(LeaseStore store) {
        super(store);
        this.wrapped = store;
    }

    @Override
    public boolean lastReadWasCached() {
        return wrapped instanceof CachingLeaseStore cache && cache.lastReadWasCached();
    }

    @Override
    public LeaseSnapshot read() throws LeaseStoreException {
        reads++;
        if (readsFail) {
            beforeRead.run();
            throw new LeaseStoreException("read fails");
        }
        return super.read();
    }

    @Override
    public Optional<PreparedWrite> prepare(LeaseSnapshot expected, LeaseRecord own) throws LeaseStoreException {
        return super.prepare(expected, own).map(read -> {
            reads++;
            return readsFail
                    ? new PreparedWrite(Finding.UNREADABLE, new LeaseStoreException("read fails"), read.writer())
                    : read;
        });
    }

    @Override
    public WriteOutcome write(PreparedWrite.Writer writer, LeaseRecord next) throws LeaseStoreException {
        writes++;
        if (write == Write.FAILS) {
            beforeWrite.run();
            throw new LeaseStoreException("write fails");
        }
        WriteOutcome outcome = super.write(writer, next);
        return switch (write) {
            case CANNOT_BE_CONFIRMED -> WriteOutcome.UNVERIFIED;
            default -> outcome;
        };
    }
}
