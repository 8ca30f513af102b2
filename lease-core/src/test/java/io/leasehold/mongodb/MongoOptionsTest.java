package io.leasehold.mongodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.store.LeaseConfigurationException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MongoOptionsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @ParameterizedTest
    @ValueSource(strings = {"", "a.b", "a b", "a/b", "a\\b", "a$", "a\"", "admin", "config", "Local"})
    void anUnusableDatabaseIsRefused(String name) {
        assertThatThrownBy(() -> new MongoStores.Options(name, "leasehold", TIMEOUT))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageStartingWith("database is '" + name + "': ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a$b", "system.leases", ".leases"})
    void anUnusableCollectionIsRefused(String name) {
        assertThatThrownBy(() -> new MongoStores.Options("shop", name, TIMEOUT))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageStartingWith("collection is '" + name + "': ");
    }

    @Test
    void namesAreLimitedInBytes() {
        assertThat(new MongoStores.Options("d".repeat(63), "c".repeat(184), TIMEOUT).collection())
                .hasSize(184);
        assertThatThrownBy(() -> new MongoStores.Options("é".repeat(32), "c", TIMEOUT))
                .hasMessageContaining("1 to 63 bytes");
        assertThatThrownBy(() -> new MongoStores.Options("d".repeat(63), "c".repeat(185), TIMEOUT))
                .hasMessageContaining("at most 247 bytes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT0S", "PT-1S", "PT0.0009S", "PT25H"})
    void aTimeoutOutsideItsRangeIsRefused(Duration timeout) {
        assertThatThrownBy(() -> new MongoStores.Options("shop", "leasehold", timeout))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageStartingWith("timeout is " + timeout);
    }
}
