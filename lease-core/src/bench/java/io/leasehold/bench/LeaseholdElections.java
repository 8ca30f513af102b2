package io.leasehold.bench;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.SurrenderReason;
import io.leasehold.file.FileStores;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.kubernetes.KubernetesStores;
import io.leasehold.redis.RedisStores;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.lettuce.core.RedisURI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** This library, through its public API alone, so that other versions of it can be measured, too. */
final class LeaseholdElections {
    private LeaseholdElections() {}

    static Elections files(Duration ttl, boolean withState) {
        Path all = Path.of(Server.NONE.address());
        FileStores.Options options = FileStores.Options.DEFAULTS;
        return (name, onAcquired, onLost) -> candidate(
                name,
                ttl,
                FileStores.lease(all.resolve(name), name, options),
                withState ? FileStores.state(all.resolve(name + "-state"), name, options) : null,
                onAcquired,
                onLost);
    }

    static Elections redis(Duration ttl, boolean withState) {
        RedisStores stores = RedisStores.to(RedisURI.create(Server.REDIS.address()), RedisStores.Options.DEFAULTS);
        return (name, onAcquired, onLost) ->
                candidate(name, ttl, stores.lease(name), withState ? stores.state(name) : null, onAcquired, onLost);
    }

    static Elections postgres(Duration ttl, boolean withState) {
        JdbcStores stores = new JdbcStores(OtherElections.pool(), JdbcStores.Options.DEFAULTS);
        return (name, onAcquired, onLost) ->
                candidate(name, ttl, stores.lease(name), withState ? stores.state(name) : null, onAcquired, onLost);
    }

    static Elections kubernetes(Duration ttl) {
        KubernetesStores stores = kubernetesStores();
        return (name, onAcquired, onLost) -> {
            String plain = name.toLowerCase(Locale.ROOT).replace('_', '-');
            return candidate(plain, ttl, stores.lease(plain), stores.state(plain), onAcquired, onLost);
        };
    }

    static KubernetesStores kubernetesStores() {
        Config config = new ConfigBuilder()
                .withMasterUrl(Server.KUBERNETES.address())
                .withNamespace("test")
                .build();
        return KubernetesStores.of(
                new KubernetesClientBuilder().withConfig(config).build(), KubernetesStores.Options.DEFAULTS);
    }

    private static Elections.Candidate candidate(
            String name,
            Duration ttl,
            LeaseStore leaseStore,
            @Nullable StateStore stateStore,
            Runnable onAcquired,
            Runnable onLost) {
        LeaderLease lease = new LeaderLease(LeaseSettings.builder(name).ttl(ttl).build(), leaseStore, stateStore);
        lease.addListener(new LeaseListener() {
            @Override
            public void onAcquired(Lease term) {
                onAcquired.run();
            }

            @Override
            public void onSurrendered(Lease term, SurrenderReason reason) {
                onLost.run();
            }
        });
        return new Elections.Candidate() {
            @Override
            public void join() {
                lease.start();
            }

            @Override
            public void leave() {
                lease.close();
            }

            @Override
            public void commit(String key, String value) {
                lease.state().commit(key, value);
            }
        };
    }
}
