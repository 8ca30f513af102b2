package io.leasehold.spring.support;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.util.ClassUtils;

/** The auto-configurations of the starter, which are not visible one by one. */
public final class StarterAutoConfigurations {
    /** Created once, because sorting them reads their class files. */
    private static final AutoConfigurations ALL = load();

    private StarterAutoConfigurations() {}

    /** All, as in an application that has the starter. */
    public static AutoConfigurations all() {
        return ALL;
    }

    private static AutoConfigurations load() {
        ClassLoader loader = StarterAutoConfigurations.class.getClassLoader();
        return AutoConfigurations.of(ImportCandidates.load(AutoConfiguration.class, loader).getCandidates().stream()
                .filter(name -> name.startsWith("io.leasehold."))
                .map(name -> ClassUtils.resolveClassName(name, loader))
                .toArray(Class<?>[]::new));
    }
}
