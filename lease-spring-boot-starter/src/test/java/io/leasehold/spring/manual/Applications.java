package io.leasehold.spring.manual;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ClassUtils;

/** Applications for the examples, with the starter's auto-configurations and those of some modules of Spring Boot. */
final class Applications {
    private Applications() {}

    /** @param modules packages or classes below {@code org.springframework.boot}, such as {@code jdbc} */
    static ApplicationContextRunner with(String... modules) {
        List<String> candidates =
                ImportCandidates.load(AutoConfiguration.class, null).getCandidates();
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(candidates.stream()
                        .filter(name -> name.startsWith("io.leasehold.") || isInModule(name, modules))
                        .map(name -> ClassUtils.resolveClassName(name, null))
                        .toArray(Class<?>[]::new)))
                .withPropertyValues("spring.application.name=shop", "lease.ttl=1h");
    }

    static ApplicationContextRunner withTransactions(String... modules) {
        return with(Stream.concat(Stream.of("autoconfigure.aop", "jdbc", "transaction"), Stream.of(modules))
                .toArray(String[]::new));
    }

    /** With transactions on a new H2 database that has the given table. The database outlives the application. */
    static ApplicationContextRunner withDatabase(String table, String... modules) {
        String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";MODE=PostgreSQL;DB_CLOSE_DELAY=-1";
        JdbcClient.create(new DriverManagerDataSource(url, "sa", "")).sql(table).update();
        return withTransactions(modules)
                .withPropertyValues("spring.datasource.url=" + url, "spring.datasource.username=sa");
    }

    /** Adds the contents of an {@code application.yml}, which override all earlier properties. */
    static ApplicationContextRunner configured(ApplicationContextRunner runner, String yaml) {
        return runner.withInitializer(
                context -> context.getEnvironment().getPropertySources().addFirst(properties(yaml)));
    }

    static PropertySource<?> properties(String yaml) {
        try {
            return new YamlPropertySourceLoader()
                    .load(yaml, new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8)))
                    .get(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static <T> List<T> column(ApplicationContext context, String query, Class<T> type) {
        return context.getBean(JdbcClient.class).sql(query).query(type).list();
    }

    private static boolean isInModule(String className, String... modules) {
        return Stream.of(modules).anyMatch(module -> className.startsWith("org.springframework.boot." + module));
    }
}
