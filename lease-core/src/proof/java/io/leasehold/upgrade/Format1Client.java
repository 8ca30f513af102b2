package io.leasehold.upgrade;

import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.lettuce.core.RedisURI;
import java.lang.reflect.Method;
import java.nio.file.Path;

/** Opens the stores of release 29346d7. Uses reflection, because this class is compiled against the current API. */
final class Format1Client extends StoreClient {

    Format1Client(String address) {
        super(address);
    }

    @Override
    Pair open(String name) {
        try {
            return openByReflection(name);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private Pair openByReflection(String name) throws ReflectiveOperationException {
        if (address.startsWith("jdbc:")) {
            Object[] arguments = {pool(), name, create("jdbc.JdbcStoreOptions", "lease", "lease_state", TIMEOUT, true)};
            return new Pair((LeaseStore) create("jdbc.JdbcLeaseStore", arguments), (StateStore)
                    create("jdbc.JdbcStateStore", arguments));
        }
        if (address.startsWith("redis:")) {
            Object[] arguments = {
                create("redis.RedisConnections", RedisURI.create(address)),
                name,
                create("redis.RedisStoreOptions", "lease:", TIMEOUT)
            };
            return new Pair((LeaseStore) create("redis.RedisLeaseStore", arguments), (StateStore)
                    create("redis.RedisStateStore", arguments));
        }
        if (address.startsWith("http:")) {
            Object api = create(
                    "kubernetes.KubernetesApi",
                    kubernetes(),
                    create("kubernetes.KubernetesStoreOptions", NAMESPACE, API_TIMEOUT));
            return new Pair((LeaseStore) create("kubernetes.KubernetesLeaseStore", api, name), (StateStore)
                    create("kubernetes.KubernetesStateStore", api, name));
        }
        Object options = create("file.FileStoreOptions", true, false);
        return new Pair((LeaseStore) create("file.FileLeaseStore", Path.of(address, name), name, options), (StateStore)
                create("file.FileStateStore", Path.of(address, name, "state"), name, options));
    }

    private Object create(String type, Object... arguments) throws ReflectiveOperationException {
        Object created = instantiate(Class.forName("io.leasehold." + type), arguments);
        return created instanceof AutoCloseable resource ? own(resource) : created;
    }

    private static Object instantiate(Class<?> type, Object[] arguments) throws ReflectiveOperationException {
        for (Method factory : type.getMethods()) {
            if (factory.getReturnType() == type && factory.getParameterCount() == arguments.length) {
                return factory.invoke(null, arguments);
            }
        }
        return type.getConstructors()[0].newInstance(arguments);
    }
}
