package io.leasehold.spring.support;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;

/** Keeps an application from starting every technology that is on the class path of the tests. */
public final class BootModules {
    private static final String BOOT = "org.springframework.boot.";

    private BootModules() {}

    /** The property that leaves the actuator with its web server, and the modules with these package prefixes. */
    public static String forActuator(String... modules) {
        Stream<String> web = Stream.of("actuate", "health", "http", "jackson", "servlet", "tomcat", "web");
        return only(Stream.concat(web, Stream.of(modules)).toArray(String[]::new));
    }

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
