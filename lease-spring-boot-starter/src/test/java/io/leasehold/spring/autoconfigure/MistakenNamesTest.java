package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.autoconfigure.Service.NFS;
import static io.leasehold.spring.autoconfigure.Service.assertRefused;
import static io.leasehold.spring.autoconfigure.Service.assertResumes;
import static io.leasehold.spring.autoconfigure.Service.assertStarts;
import static io.leasehold.spring.autoconfigure.Service.commit;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.internal.runtime.TestDetection;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** A name, a path or a key that probably isn't the intended one is refused, unless its lease exists. */
@NullMarked
@Tag("slow")
class MistakenNamesTest {
    private final Path directory;

    MistakenNamesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    record Office(@Value("${lease.score}") String score) {}

    @ConfigurationProperties("lease")
    record Contracts(int partitions) {}

    @EnableConfigurationProperties(Contracts.class)
    static class WithContracts {}

    private ApplicationContextRunner inFiles(String... properties) {
        return Service.on(NFS, "lease.file.path=" + directory.resolve("orders")).withPropertyValues(properties);
    }

    private ApplicationContextRunner inDatabase(String... properties) {
        return Service.on(
                        NFS,
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=jdbc:h2:" + directory.resolve("db"))
                .withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
                .withPropertyValues(properties);
    }

    private static ApplicationContextRunner asTest(ApplicationContextRunner application) {
        return application.withBean(TestDetection.MARK, Object.class, Object::new);
    }

    @Test
    void underTheApplicationsNameAnInstanceJoinsALeaseButCreatesNone() {
        assertRefused(inDatabase(), "lease.name is not set", "otherwise to orders");

        commit(inDatabase("lease.name=orders"));

        assertResumes(inDatabase());
        assertThat(CheckOutput.of(inDatabase())).contains("Set lease.name=orders", "exit 0");
        assertRefused(inDatabase("spring.application.name=shop"), "former name");
        assertResumes(inDatabase("spring.application.name=shop", "lease.name=orders"));
    }

    @Test
    void aLeaseInFilesMayHaveTheApplicationsName() {
        commit(inFiles());
    }

    @ParameterizedTest
    @CsvSource({
        "lease.name=${NOT_SET}, placeholder",
        "lease.name='orders', quotes",
        "spring.application.name=@project.name@, placeholder",
        "lease.file.path=$DIR/orders # a, comment"
    })
    void aMistakenValueIsRefusedUnlessItsLeaseExists(String property, String cause) {
        ApplicationContextRunner mistaken = inFiles(property.replace("$DIR", directory.toString()));

        assertRefused(mistaken, cause, "Correct the value");
        assertThat(directory).isEmptyDirectory();

        commit(asTest(mistaken));
        assertResumes(mistaken);
    }

    @Test
    void aMistakenNameOnAServerIsRefusedUnlessItsLeaseExists() {
        ApplicationContextRunner mistaken = inDatabase("lease.name=orders-$(STAGE)");

        assertRefused(mistaken, "placeholder");
        commit(asTest(mistaken));
        assertResumes(mistaken);
    }

    @Test
    void theValueOfAnUnusedStoreIsIgnored() {
        assertStarts(inFiles("lease.redis.key-prefix=${NOT_SET}"));
    }

    @ParameterizedTest
    @CsvSource({
        "lease.listener, lease.listeners",
        "lease.listener[0], lease.listeners",
        "lease.stroe, lease.store",
        "lease.renew.interval, lease.renew-interval",
        "lease.partitions, lease.leases.<name>.partitions",
        "lease.leases.x.partition, lease.leases.x.partitions"
    })
    void aNearMissIsRefused(String key, String meant) {
        inFiles(key + "=secret")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll(key + " is unknown", "If you mean " + meant)
                        .hasMessageNotContaining("secret"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lease.time",
                "lease.rate",
                "lease.term",
                "lease.region",
                "lease.path",
                "lease.max-clock-skew",
                "lease.verify-delay",
                "lease.leader-only.enabled",
                "lease.partition-records",
                "lease.leases.x.max-clock-skew",
                "lease.leases.x.verify-delay"
            })
    void otherUnknownKeysStart(String key) {
        assertStarts(inFiles(key + "=1"));
    }

    @Test
    void theSettingOfOneLeaseIsNotAdvisedForAll() {
        inFiles("lease.leases.x.enabled=false")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("Remove it. lease.enabled can't be set for a single lease"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"${LEASE_PARTITIONS:8}", "${lease.partitions}"})
    void aVariableThatAPlaceholderNamesStarts(String placeholder) {
        inFiles("lease.file.path=" + directory, "lease.leases.x.partitions=" + placeholder)
                .withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new SystemEnvironmentPropertySource(
                                "pod-systemEnvironment", Map.of("LEASE_PARTITIONS", "4"))))
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aDatabaseInMemoryNeedsNoName() {
        commit(inDatabase("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID()));
    }

    @Test
    void theApplicationsOwnKeysStart() {
        assertStarts(inFiles("lease.score=7").withBean(Office.class));
        assertStarts(inFiles("lease.partitions=7").withUserConfiguration(WithContracts.class));
    }

    @Test
    void aLimitWithoutAUnitIsToldToGetOne() {
        inFiles("lease.stuck-after=60")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("with its unit"));
    }
}
