package io.leasehold.spring.internal.work;

import io.leasehold.NotHolderException;
import io.leasehold.internal.Causes;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;

/** A {@code @LeaderOnly} call from outside the leader's work that can't run on this instance, and the lease that it needs. */
public record RefusedCall(NotHolderException exception, String lease) {
    /** A subclass of the exception would change its name in the application's logs and meters. */
    private static final Map<Throwable, String> LEASES = Collections.synchronizedMap(new WeakHashMap<>());

    /** A bean that sees each refusal of an unknown caller, on the caller's thread and before it is thrown. */
    public interface Listener {
        void onRefusal(RefusedCall refusal);
    }

    /** Also lets {@link #behind} find the refusal. */
    public static RefusedCall of(NotHolderException exception, String lease) {
        LEASES.put(exception, lease);
        return new RefusedCall(exception, lease);
    }

    /** The refusal among the causes of a failure, from any thread. */
    public static Optional<RefusedCall> behind(Throwable failure) {
        return Causes.of(failure).stream()
                .filter(LEASES::containsKey)
                .findFirst()
                .map(cause -> new RefusedCall((NotHolderException) cause, LEASES.getOrDefault(cause, "")));
    }
}
