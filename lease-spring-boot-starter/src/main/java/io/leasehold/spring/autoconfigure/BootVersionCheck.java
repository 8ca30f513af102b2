package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.internal.runtime.StarterSwitch;
import io.leasehold.store.LeaseConfigurationException;
import java.util.Objects;
import java.util.regex.Pattern;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/**
 * Fails the start on a Spring Boot older than 3.5. This class is an initializer, because the oldest versions don't find
 * the auto-configurations. They would run the leader's work on every instance.
 */
final class BootVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    private static final Pattern TOO_OLD = Pattern.compile("([12]|3\\.[0-4])\\..*");

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        // Spring Boot 2 returns null if its jar was repackaged.
        check(Objects.requireNonNullElse(SpringBootVersion.getVersion(), "2.x"), context.getEnvironment());
    }

    static void check(String version, Environment environment) {
        if (TOO_OLD.matcher(version).matches() && StarterSwitch.isOn(environment)) {
            throw new LeaseConfigurationException(
                    "Leasehold needs Spring Boot 3.5 or later, and this application runs on " + version + ".",
                    "Upgrade Spring Boot, or remove the starter and use lease-core, which needs no Spring.");
        }
    }
}
