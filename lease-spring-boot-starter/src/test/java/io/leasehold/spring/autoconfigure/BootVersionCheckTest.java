package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.store.LeaseConfigurationException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.env.MockEnvironment;

@NullMarked
class BootVersionCheckTest {
    private final MockEnvironment environment = new MockEnvironment();

    @ParameterizedTest
    @ValueSource(strings = {"2.1.18.RELEASE", "2.7.18", "3.0.0", "3.4.13"})
    void anOlderSpringBootIsRefusedByItsVersion(String version) {
        assertThatThrownBy(() -> BootVersionCheck.check(version, environment))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContainingAll("Spring Boot 3.5 or later", "runs on " + version);
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.5.0", "3.5.16", "4.0.0", "4.2.0", "4.3.0-M1", "10.1.0"})
    void laterVersionsStart(String version) {
        assertThatNoException().isThrownBy(() -> BootVersionCheck.check(version, environment));
    }

    @Test
    void aDisabledStarterRefusesNoVersion() {
        environment.setProperty("lease.enabled", "false");
        assertThatNoException().isThrownBy(() -> BootVersionCheck.check("3.4.13", environment));
    }
}
