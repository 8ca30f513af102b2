package io.leasehold.spring.support;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;

/** Keeps Spring Boot from connecting to MongoDB's default address in tests that don't set {@code spring.mongodb.uri}. */
public final class WithoutMongoClient implements AutoConfigurationImportFilter, EnvironmentAware {

    private boolean hasServer;

    @Override
    public void setEnvironment(Environment environment) {
        hasServer = environment.containsProperty("spring.mongodb.uri");
    }

    @Override
    public boolean[] match(@Nullable String[] classes, AutoConfigurationMetadata metadata) {
        boolean[] kept = new boolean[classes.length];
        for (int i = 0; i < classes.length; i++) {
            String name = classes[i];
            kept[i] =
                    hasServer || name == null || !name.matches("org\\.springframework\\.boot\\.(data\\.)?mongodb\\..*");
        }
        return kept;
    }
}
