package io.leasehold.spring;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;

/** Keeps an application from starting every technology that is on the class path of the tests. */
public final class BootModules {
    private static final String BOOT = "org.springframework.boot.";

    private BootModules() {}

    /** The property that excludes all modules of Spring Boot except its core and those with these package prefixes. */
    public static String only(String... modules) {
        return ImportCandidates.load(AutoConfiguration.class, BootModules.class.getClassLoader())
                .getCandidates()
                .stream()
                .filter(name -> name.startsWith(BOOT) && !name.startsWith(BOOT + "autoconfigure."))
                .filter(name -> Stream.of(modules).noneMatch(module -> name.startsWith(BOOT + module)))
                .collect(Collectors.joining(",", "spring.autoconfigure.exclude=", ""));
    }
}
