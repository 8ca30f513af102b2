package io.leasehold.spring.internal.work;

import io.leasehold.NotHolderException;
import io.leasehold.internal.Causes;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.stream.Stream;

/**
 * A {@code @LeaderOnly} call that can't run on this instance, and the lease that it needs. It comes from outside that lease's work.
 *
 * @param mayNeedOthers whether methods of other leases throw too, so that the caller may need those as well
 * @param nested whether the caller is the work of another lease or of a partition
 */
public record RefusedCall(NotHolderException exception, String lease, boolean mayNeedOthers, boolean nested) {
    private record Need(String lease, boolean mayNeedOthers, boolean nested) {}

    /** A subclass of the exception would change its name in the application's logs and meters. */
    private static final Map<Throwable, Need> NEEDS = Collections.synchronizedMap(new WeakHashMap<>());

    /** A bean that sees each refusal of an unknown caller, on the caller's thread and before it is thrown. */
    public interface Listener {
        void onRefusal(RefusedCall refusal);
    }

    /** Also lets {@link #behind} find the refusal. */
    public static RefusedCall of(NotHolderException exception, String lease, boolean mayNeedOthers, boolean nested) {
        NEEDS.put(exception, new Need(lease, mayNeedOthers, nested));
        return new RefusedCall(exception, lease, mayNeedOthers, nested);
    }

    /** The refusal among the causes of a failure, from any thread. */
    public static Optional<RefusedCall> behind(Throwable failure) {
        return Causes.of(failure).stream()
                .flatMap(cause -> Stream.ofNullable(NEEDS.get(cause))
                        .map(need -> new RefusedCall(
                                (NotHolderException) cause, need.lease, need.mayNeedOthers, need.nested)))
                .findFirst();
    }

    /** A listener that catches the refusals of several leases may never get through without one. */
    public boolean countsIfCaught() {
        return !mayNeedOthers;
    }

    /**
     * Whether the caller's container should follow the lease. With several leases, each instance could bind it to one that it
     * doesn't hold, so redelivery is the better way to the leader. A nested call doesn't show which lease the listener needs.
     */
    public boolean bindsContainer(boolean redeliversToOthers) {
        return !nested && !(mayNeedOthers && redeliversToOthers);
    }
}
