package io.leasehold.kubernetes;

import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.leasehold.store.LeaseStoreException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Lists the Leases of a namespace, and remembers whether that is allowed and how many there are. Thread-safe. */
final class LeaseListing {
    private static final int MIN_REQUESTS = 3;

    /** A request costs about as much as this many objects in a list. */
    private static final int OBJECTS_PER_REQUEST = 10;

    private volatile boolean forbidden;
    private volatile int lastSize;

    /** Whether one list request is likely to cost less than the given number of single requests. */
    boolean isCheaperThan(int requests) {
        return requests >= MIN_REQUESTS && lastSize <= requests * OBJECTS_PER_REQUEST;
    }

    /** The Leases by name; null if the Role doesn't allow the list. */
    @Nullable
    Map<String, Lease> list(ApiObject<Lease> any) throws LeaseStoreException {
        List<Lease> leases = forbidden ? null : any.listNamespace();
        if (leases == null) {
            forbidden = true;
            return null;
        }
        lastSize = leases.size();
        Map<String, Lease> byName = new HashMap<>();
        leases.forEach(lease -> byName.put(lease.getMetadata().getName(), lease));
        return byName;
    }
}
