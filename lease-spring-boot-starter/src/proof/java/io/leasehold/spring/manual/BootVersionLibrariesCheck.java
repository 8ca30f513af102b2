package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.Mockito.mock;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.properties.HasReturnType;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.awspring.cloud.sqs.listener.SqsMessageListenerContainer;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.test.LeaseTest;
import io.leasehold.spring.test.TestLease;
import io.leasehold.state.LeaderState;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;
import org.springframework.util.ClassUtils;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;

/** Checks the jars against the optional libraries of an older Spring Boot. Only {@code .ci/test-boot-versions} runs it. */
class BootVersionLibrariesCheck {
    private static final boolean BOOT_3 = SpringBootVersion.getVersion().startsWith("3.");

    /** The classes that the starter doesn't load on Spring Boot 3, and a call that it doesn't make there. */
    private static final String NOT_ON_BOOT_3 = ".*\\.(Boot4Health|Lea(se|der)HealthAutoConfiguration"
            + "|RabbitAmqpContainer|FullDrain) needs .*|.*RedisChannelContainer needs .*setAutoStartup.*";

    private final ApplicationContextRunner standby = new ApplicationContextRunner()
            .withPropertyValues("lease.name=orders", "lease.ttl=1h", "lease.listeners=orders")
            .withUserConfiguration(Starter.class);

    /** Has the auto-configurations of a test slice. */
    @LeaseTest
    static class Starter {}

    @Test
    void everyClassAndMemberThatTheJarsUseExists() {
        JavaClasses leasehold = new ClassFileImporter()
                .withImportOption(location -> location.isJar())
                .importPackages("io.leasehold");

        assertThat(leasehold.stream().map(JavaClass::getSimpleName)).contains("LeaderLease", "LeaderOnly");
        assertThat(leasehold.stream()
                        .flatMap(type -> missingFor(type).map(missing -> type.getName() + " needs " + missing))
                        .filter(problem -> !(BOOT_3 && problem.matches(NOT_ON_BOOT_3)))
                        .distinct())
                .isEmpty();
    }

    private static Stream<String> missingFor(JavaClass type) {
        Stream<String> classes = type.getDirectDependenciesFromSelf().stream()
                .map(dependency ->
                        dependency.getTargetClass().getBaseComponentType().getName())
                .filter(name -> !name.startsWith("io.leasehold.") && !ClassUtils.isPresent(name, null));
        Stream<String> members = type.getAccessesFromSelf().stream()
                .filter(access -> !access.getTargetOwner().isArray() && !isOfObject(access) && !exists(access))
                .map(access -> access.getTarget().getFullName());
        return Stream.concat(classes, members);
    }

    /** The compiler calls these methods through an interface that doesn't declare them. */
    private static boolean isOfObject(JavaAccess<?> access) {
        return access.getTargetOwner().isInterface()
                && access.getTarget()
                        .getFullName()
                        .matches(".*\\.((toString|getClass|hashCode)\\(\\)|equals\\(java\\.lang\\.Object\\))");
    }

    /** The JVM also links by the return type. */
    private static boolean exists(JavaAccess<?> access) {
        Optional<? extends JavaMember> member = access.getTarget().resolveMember();
        return member.isPresent()
                && (!(access.getTarget() instanceof HasReturnType wanted && member.get() instanceof HasReturnType found)
                        || found.getRawReturnType()
                                .isAssignableTo(wanted.getRawReturnType().getName()));
    }

    @Test
    void typedCheckpointsWorkOrNameTheRemedy() {
        record Old(long id) {}
        record Row(Timestamp updated) {}
        record Cursor(long id, int page) {}
        standby.withPropertyValues("lease.listeners=").run(context -> {
            context.getBean(TestLease.class).grant();
            LeaderState state = context.getBean(LeaderState.class);
            state.commitValue("last", 17L);
            state.commitValue("time", Instant.EPOCH);
            assertThat(state.get("last", long.class)).contains(17L);
            assertThat(state.get("time", Instant.class)).contains(Instant.EPOCH);

            if (BOOT_3) {
                assertThatThrownBy(() -> state.commitValue("cursor", new Old(17)))
                        .hasMessageContaining("Spring Boot 3.5.13");
                assertThatThrownBy(() -> state.get("cursor", Cursor.class)).hasMessageContaining("Spring Boot 3.5.13");
            } else {
                state.commitValue("cursor", new Old(17));
                assertThat(state.get("cursor", Cursor.class)).contains(new Cursor(17, 0));
                Row row = new Row(Timestamp.valueOf("2026-01-02 05:06:07.123456"));
                state.commitValue("row", row);
                assertThat(state.get("row", Row.class)).contains(row);
            }
        });
    }

    @Test
    void aPubSubContainerReadsJsonOrNamesTheRemedy() {
        record Order(long number) {}
        standby.withPropertyValues("lease.listeners=")
                .withBean(
                        PubSubListenerContainer.class,
                        () -> new PubSubListenerContainer(mock(), "orders", Order.class, order -> {}))
                .run(context -> {
                    if (BOOT_3) {
                        assertThat(context)
                                .getFailure()
                                .rootCause()
                                .hasMessageContainingAll("PubSubMessageConverter", "Spring Boot 3.5.13");
                    } else {
                        assertThat(context.getBean(PubSubListenerContainer.class)
                                        .isAutoStartup())
                                .isFalse();
                    }
                });
    }

    @Test
    void aPubSubContainerNeedsOnlyAMapperOfJackson2() {
        record Trade(long number) {}
        standby.withPropertyValues("lease.listeners=")
                .withBean(
                        ObjectMapper.class,
                        () -> new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES))
                .withBean(
                        PubSubListenerContainer.class,
                        () -> new PubSubListenerContainer(mock(), "orders", Trade.class, order -> {}))
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aRedisContainerIsHeldBackOrRefusedByName() {
        standby.withBean(
                        "orders",
                        RedisMessageListenerContainer.class,
                        () -> connect(new RedisMessageListenerContainer()))
                .run(context -> {
                    if (BOOT_3) {
                        assertThat(context)
                                .getFailure()
                                .cause()
                                .hasMessageContainingAll(
                                        "'orders'", "Spring Boot 3.5", "isAutoStartup() returns false");
                    } else {
                        assertThat(context.getBean(RedisMessageListenerContainer.class)
                                        .isRunning())
                                .isFalse();
                    }
                });
    }

    @Test
    void aRedisContainerThatDoesNotStartByItselfFollowsTheLease() {
        RedisMessageListenerContainer container = connect(new RedisMessageListenerContainer() {
            @Override
            public boolean isAutoStartup() {
                return false;
            }
        });
        standby.withBean("orders", RedisMessageListenerContainer.class, () -> container)
                .run(context -> {
                    assertThat(container.isRunning()).isFalse();
                    context.getBean(TestLease.class).grant();
                    assertThat(container.isRunning()).isTrue();
                });
    }

    private static RedisMessageListenerContainer connect(RedisMessageListenerContainer container) {
        container.setConnectionFactory(mock(RedisConnectionFactory.class));
        return container;
    }

    @Test
    void anSqsContainerWithoutAHandlerFactoryWaitsForTheStepDownTimeout() {
        SqsMessageListenerContainer<Object> container = SqsMessageListenerContainer.builder()
                .sqsAsyncClient(mock(SqsAsyncClient.class))
                .queueNames("orders")
                .messageListener(message -> {})
                .build();
        standby.withPropertyValues("lease.step-down-timeout=2h")
                .withBean("orders", SqsMessageListenerContainer.class, () -> container)
                .run(context -> {
                    assertThat(container.isRunning()).isFalse();
                    assertThat(container.getContainerOptions().getListenerShutdownTimeout())
                            .isEqualTo(BOOT_3 ? Duration.ofHours(2) : Duration.ofSeconds(20));
                });
    }
}
