package io.leasehold.spring.autoconfigure;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.store.LeaseConfigurationException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.util.ClassUtils;

/**
 * Builds the error for a store that isn't chosen or can't be used. Inspects the application's beans and class path to
 * find out what each store is missing.
 */
final class StoreAdvice {
    /** A requirement of a store that the application doesn't meet. */
    private record Missing(String requirement, String remedy) {}

    private static final String DATA_SOURCE = "a DataSource bean";
    private static final String LETTUCE_BEAN = "a bean that is declared as LettuceConnectionFactory";
    private static final String LETTUCE = "org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory";
    private static final String MONGO_CLIENT = "com.mongodb.client.MongoClient";
    private static final List<Store> SERVERS =
            List.of(Store.JDBC, Store.MONGODB, Store.KUBERNETES, Store.REDIS, Store.S3);

    private final ConfigurableListableBeanFactory beans;

    StoreAdvice(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Lists the possible stores. It chooses none, because instances with different stores would all lead. */
    LeaseConfigurationException noneChosen() {
        StringBuilder action =
                new StringBuilder("Add the lines of one store to application.properties, the same for all instances."
                        + ChangeAdvice.KEEP_IF_IN_USE);
        List<String> others = new ArrayList<>();
        for (Store store : SERVERS) {
            if (missingFor(store) == null
                    && (store != Store.MONGODB || !beansOf(MONGO_CLIENT).isEmpty())) {
                action.append("\n\n").append(lines(store));
            } else {
                others.add(key(store));
            }
        }
        action.append("\n\n").append(lines(Store.FILE)).append("\n\n").append(lines(Store.NONE));
        if (!others.isEmpty()) {
            action.append("\n\nThese stores need a further library or bean: ")
                    .append(String.join(", ", others))
                    .append(". Set lease.store to one of them to see what is missing.");
        }
        return new LeaseConfigurationException(
                "No store is chosen: neither lease.store nor lease.file.path is set.", action.toString());
    }

    private String lines(Store store) {
        String choice = "\nlease.store=" + key(store);
        return switch (store) {
            case JDBC ->
                "# In the application's database. Creates the tables lease and lease_state" + choice
                        + "\nlease.jdbc.initialize-schema=always" + dataSourceLine();
            case MONGODB -> "# In the application's MongoDB" + choice;
            case KUBERNETES -> "# In Kubernetes. The service account needs a Role for Leases and ConfigMaps" + choice;
            case REDIS ->
                "# In the application's Redis, unless it is a cluster. A Redis failover can lose writes" + choice;
            case S3 -> "# In an S3 bucket" + choice + "\nlease.s3.bucket=<name of an existing bucket>";
            case FILE -> "# In a directory that all instances share" + choice + "\nlease.file.path=<absolute path>";
            case NONE ->
                "# Only for a single instance, without an election. Its checkpoints may be in memory only" + choice;
        };
    }

    private String dataSourceLine() {
        List<String> names = beansOf(DataSource.class.getName());
        return names.size() > 1 && beans.getBeanProvider(DataSource.class).getIfUnique() == null
                ? "\nlease.jdbc.data-source=<one of " + String.join(", ", names) + ">"
                : "";
    }

    /** The error for a selected store that isn't available. It names what is missing. */
    LeaseConfigurationException unavailable(String property, Store store) {
        Missing missing = missingFor(store);
        if (missing == null) {
            missing = new Missing(
                    "Leasehold's auto-configuration for that store. It wasn't applied, although the application has what"
                            + " the store needs",
                    "Check that the auto-configuration isn't excluded, and that lease.store had this value during"
                            + " ahead-of-time processing. If an auto-configuration of your own defines the store's"
                            + " connection, order it before Leasehold's.");
        }
        return new LeaseConfigurationException(
                property + " is '" + key(store) + "', which requires " + missing.requirement() + ".",
                missing.remedy() + " For a new lease, you can also set " + property
                        + " to another store.\n\nIn a test, use @LeaseTest.");
    }

    private @Nullable Missing missingFor(Store store) {
        return switch (store) {
            case JDBC -> missingForJdbc();
            case REDIS -> missingForRedis();
            case MONGODB ->
                isPresent(MONGO_CLIENT)
                        ? null
                        : new Missing(
                                "MongoDB's synchronous driver and a " + MONGO_CLIENT
                                        + " bean. A reactive client can't be used",
                                "Add spring-boot-starter-mongodb (on Spring Boot 3.5, spring-boot-starter-data-mongodb)."
                                        + " A reactive starter can stay.");
            case KUBERNETES -> library("io.fabric8.kubernetes.client.KubernetesClient", "io.fabric8:kubernetes-client");
            case S3 -> library("software.amazon.awssdk.services.s3.S3Client", "software.amazon.awssdk:s3");
            case FILE, NONE -> null;
        };
    }

    private @Nullable Missing library(String type, String coordinates) {
        return isPresent(type) ? null : new Missing("the library " + coordinates, "Add it.");
    }

    private @Nullable Missing missingForJdbc() {
        boolean hasStarter = isPresent("org.springframework.boot.jdbc.DataSourceBuilder")
                && isPresent("org.springframework.jdbc.core.JdbcTemplate");
        String addStarter = "Add spring-boot-starter-jdbc and your database's JDBC driver.";
        if (!beansOf(DataSource.class.getName()).isEmpty()) {
            return isPresent("org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization")
                    ? null
                    : new Missing("spring-boot-sql as well as the DataSource", "Add spring-boot-starter-jdbc.");
        }
        if (!beansOf("io.r2dbc.spi.ConnectionFactory").isEmpty()) {
            return new Missing(
                    DATA_SOURCE + ". Spring Boot creates none, because the application has an R2DBC ConnectionFactory",
                    (hasStarter ? "" : addStarter + " ")
                            + "Define a small DataSource for the lease with @Bean(defaultCandidate = false), as the section"
                            + " R2DBC of lease-core/docs/jdbc.md shows. Without that attribute, Spring Boot"
                            + " adds a second transaction manager, which breaks @Transactional. R2DBC transactions aren't"
                            + " fenced.");
        }
        if (!hasStarter) {
            return new Missing(DATA_SOURCE, addStarter + " Then set spring.datasource.url.");
        }
        if (ConditionEvaluationReport.get(beans).getExclusions().stream()
                .anyMatch(name -> name.endsWith(".DataSourceAutoConfiguration"))) {
            return new Missing(
                    DATA_SOURCE + ". Spring Boot creates none, because DataSourceAutoConfiguration is excluded",
                    "Remove the exclusion, or define the bean.");
        }
        return new Missing(
                DATA_SOURCE + ". Spring Boot's JDBC support is on the class path, but has created none",
                "Check that there is a connection pool such as com.zaxxer:HikariCP, and that this context includes"
                        + " DataSourceAutoConfiguration. A test slice may leave it out.");
    }

    private @Nullable Missing missingForRedis() {
        boolean hasLettuce = isPresent("io.lettuce.core.RedisClient");
        List<String> factories = beansOf("org.springframework.data.redis.connection.RedisConnectionFactory");
        if (hasLettuce && factories.stream().anyMatch(this::isDeclaredAsLettuce)) {
            return null;
        }
        if (!factories.isEmpty()) {
            return new Missing(
                    LETTUCE_BEAN + ". The connection factories " + factories + " have another type",
                    (hasLettuce
                                    ? "If one of them uses Lettuce, change the return type of its @Bean method."
                                    : "Add io.lettuce:lettuce-core.")
                            + " To keep Jedis for the application, set spring.data.redis.client-type=jedis, and define a"
                            + " LettuceConnectionFactory for the lease with @Bean(defaultCandidate = false).");
        }
        return hasLettuce && isPresent(LETTUCE)
                ? new Missing(
                        LETTUCE_BEAN + ". The libraries are on the class path, but there is no connection factory",
                        "Check that spring-boot-starter-data-redis is a dependency, and that this context includes its"
                                + " auto-configuration.")
                : new Missing(LETTUCE_BEAN, "Add spring-boot-starter-data-redis, with its Lettuce.");
    }

    /** Checks the bean's declared type, because the auto-configuration's condition can't see its runtime type. */
    private boolean isDeclaredAsLettuce(String bean) {
        Class<?> type = beans.containsBeanDefinition(bean)
                ? beans.getMergedBeanDefinition(bean).getResolvableType().resolve()
                : beans.getType(bean, false);
        return type != null
                && ClassUtils.resolveClassName(LETTUCE, beans.getBeanClassLoader())
                        .isAssignableFrom(type);
    }

    /** The store's value in the properties. */
    static String key(Store store) {
        return store.name().toLowerCase(Locale.ROOT);
    }

    private boolean isPresent(String type) {
        return ClassUtils.isPresent(type, beans.getBeanClassLoader());
    }

    private List<String> beansOf(String type) {
        return isPresent(type)
                ? List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
                        beans, ClassUtils.resolveClassName(type, beans.getBeanClassLoader()), true, false))
                : List.of();
    }
}
