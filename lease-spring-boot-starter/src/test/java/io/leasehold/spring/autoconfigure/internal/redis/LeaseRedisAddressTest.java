package io.leasehold.spring.autoconfigure.internal.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.redis.RedisStores;
import io.leasehold.store.LeaseConfigurationException;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** The lease is where the application's connection factory connects to. These tests open no connection. */
@Tag("slow")
class LeaseRedisAddressTest {
    private static String location(LettuceConnectionFactory factory) {
        factory.start();
        try (RedisStores stores = new LeaseRedisAddress(factory).stores(RedisStores.Options.DEFAULTS)) {
            return stores.lease("orders").location();
        } finally {
            factory.destroy();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "redis://localhost:6379, redis://localhost:6379/0",
        "redis-socket:///missing/redis.sock?database=3, redis-socket:///missing/redis.sock/3",
        "redis-sentinel://redis.invalid:7000/3#main, redis-sentinel://redis.invalid:7000/main/3"
    })
    void aConfigurationFromAUriKeepsItsAddress(String uri, String expected) {
        assertThat(location(new LettuceConnectionFactory(LettuceConnectionFactory.createRedisConfiguration(uri))))
                .startsWith(expected + " key ");
    }

    @Test
    void aStandaloneConfigurationKeepsItsAddressAndTls() {
        assertThat(location(new LettuceConnectionFactory(
                        new RedisStandaloneConfiguration("redis.invalid", 7000),
                        LettuceClientConfiguration.builder().useSsl().build())))
                .startsWith("rediss://redis.invalid:7000/0 key ");
    }

    @Test
    void aCustomClientIsRefused() {
        LettuceConnectionFactory factory = new LettuceConnectionFactory() {
            @Override
            protected AbstractRedisClient createClient() {
                return RedisClient.create("redis://redis.invalid:7000/3");
            }
        };
        assertThatThrownBy(() -> location(factory)).hasMessageContaining("doesn't expose the address");
    }

    @Test
    void aStandaloneConfigurationThatTheFactoryHidesIsRefused() {
        LettuceConnectionFactory factory = new LettuceConnectionFactory(
                LettuceConnectionFactory.createRedisConfiguration("redis://app:secret@redis.invalid:7000/3"));

        assertThatThrownBy(() -> location(factory))
                .hasMessageContaining("doesn't expose the address")
                .hasMessageNotContaining("secret");
    }

    @Test
    void aStaticListOfNodesIsRefused() {
        LettuceConnectionFactory factory =
                new LettuceConnectionFactory(new RedisStaticMasterReplicaConfiguration("redis.invalid", 7000));
        assertThatThrownBy(() -> location(factory))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContainingAll("RedisStaticMasterReplicaConfiguration", "lease.redis.connection-factory");
    }
}
