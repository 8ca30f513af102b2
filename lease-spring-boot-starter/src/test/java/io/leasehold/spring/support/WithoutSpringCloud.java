package io.leasehold.spring.support;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Keeps Spring Cloud and Google Cloud out of every test application, also in child processes. Google's auto-configuration
 * would look for credentials on the network. A test that needs one of these classes registers it explicitly.
 */
public final class WithoutSpringCloud implements AutoConfigurationImportFilter, EnvironmentPostProcessor {

    @Override
    public boolean[] match(@Nullable String[] candidates, AutoConfigurationMetadata metadata) {
        boolean[] allowed = new boolean[candidates.length];
        for (int i = 0; i < candidates.length; i++) {
            String name = candidates[i];
            allowed[i] =
                    name == null || !(name.startsWith("com.google.") || name.startsWith("org.springframework.cloud."));
        }
        return allowed;
    }

    /** Replaces the Kafka binder's defaults, which would change the serializers of all Kafka tests. */
    @Override
    public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
        environment.getPropertySources().addLast(new MapPropertySource("kafkaBinderDefaultProperties", Map.of()));
    }
}
