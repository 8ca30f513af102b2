package io.leasehold.partition;

import io.leasehold.state.StateStore;
import java.lang.reflect.Proxy;
import java.util.Optional;
import org.junit.platform.commons.support.ReflectionSupport;

/** A store that has no partition records, like Kubernetes. The checkpoints stay in the states of the member leases. */
final class WithoutRecords {
    private WithoutRecords() {}

    static StateStore of(StateStore state) {
        return (StateStore) Proxy.newProxyInstance(
                StateStore.class.getClassLoader(),
                new Class<?>[] {StateStore.class},
                (proxy, method, arguments) -> method.getName().startsWith("partition")
                        ? Optional.empty()
                        : ReflectionSupport.invokeMethod(method, state, arguments == null ? new Object[0] : arguments));
    }
}
