package io.leasehold.bench;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.net.URI;
import java.time.Duration;
import java.util.UUID;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** Other libraries with their defaults, apart from the ttl. */
final class OtherElections {
    private OtherElections() {}

    /** As large as Spring Boot's default. */
    static HikariDataSource pool() {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(Server.POSTGRES.address());
        config.setUsername("postgres");
        return new HikariDataSource(config);
    }

    static Elections springRedis(Duration ttl) {
        URI address = URI.create(Server.REDIS.address());
        LettuceConnectionFactory connections = new LettuceConnectionFactory(address.getHost(), address.getPort());
        connections.afterPropertiesSet();
        connections.start();
        RedisLockRegistry locks = new RedisLockRegistry(connections, "locks", ttl);
        locks.setRedisLockType(RedisLockRegistry.RedisLockType.PUB_SUB_LOCK);
        return (name, onAcquired, onLost) -> spring(locks, name, onAcquired, onLost);
    }

    static Elections springPostgres(Duration ttl) {
        HikariDataSource pool = pool();
        DefaultLockRepository rows = new DefaultLockRepository(pool);
        rows.setTransactionManager(new JdbcTransactionManager(pool));
        rows.afterPropertiesSet();
        rows.afterSingletonsInstantiated();
        rows.start();
        JdbcLockRegistry locks = new JdbcLockRegistry(rows, ttl);
        return (name, onAcquired, onLost) -> spring(locks, name, onAcquired, onLost);
    }

    private static Elections.Candidate spring(
            LockRegistry<?> locks, String name, Runnable onAcquired, Runnable onLost) {
        LockRegistryLeaderInitiator initiator = new LockRegistryLeaderInitiator(
                locks, new DefaultCandidate(UUID.randomUUID().toString(), name) {
                    @Override
                    public void onGranted(Context context) {
                        onAcquired.run();
                    }

                    @Override
                    public void onRevoked(Context context) {
                        onLost.run();
                    }
                });
        return new Elections.Candidate() {
            @Override
            public void join() {
                initiator.start();
            }

            @Override
            public void leave() {
                initiator.stop();
            }
        };
    }

    static Elections curator(Duration ttl) {
        CuratorFramework client = CuratorFrameworkFactory.newClient(
                Server.ZOOKEEPER.address(), (int) ttl.toMillis(), 5_000, new ExponentialBackoffRetry(100, 3));
        client.start();
        return (name, onAcquired, onLost) -> new Elections.Candidate() {
            private @Nullable LeaderLatch latch;

            @Override
            public void join() throws Exception {
                LeaderLatch next = new LeaderLatch(client, "/" + name);
                next.addListener(new LeaderLatchListener() {
                    @Override
                    public void isLeader() {
                        onAcquired.run();
                    }

                    @Override
                    public void notLeader() {
                        onLost.run();
                    }
                });
                next.start();
                latch = next;
            }

            @Override
            public void leave() throws Exception {
                if (latch != null) {
                    latch.close();
                }
            }
        };
    }
}
