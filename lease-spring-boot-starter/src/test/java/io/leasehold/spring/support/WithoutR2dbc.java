package io.leasehold.spring.support;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;

/** Keeps R2DBC from replacing the DataSource in all tests. A test that needs it names its auto-configurations. */
@NullMarked
public final class WithoutR2dbc implements AutoConfigurationImportFilter {

    @Override
    public boolean[] match(@Nullable String[] classes, AutoConfigurationMetadata metadata) {
        boolean[] kept = new boolean[classes.length];
        for (int i = 0; i < classes.length; i++) {
            String name = classes[i];
            kept[i] = name == null || !name.startsWith("org.springframework.boot.r2dbc.");
        }
        return kept;
    }
}
