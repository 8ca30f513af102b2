package io.leasehold.spring;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

@AnalyzeClasses(packages = "io.leasehold.spring", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class ArchitectureTest {

    @ArchTest
    static final ArchRule onlyAutoConfigurationKnowsAutoConfiguration = noClasses()
            .that()
            .resideOutsideOfPackages("..autoconfigure..", "..spring.test")
            .and()
            .haveNameNotMatching(".*AutoConfiguration(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("..autoconfigure..")
            .because("every part can be used without Spring Boot's auto-configuration");

    @ArchTest
    static final ArchRule packagesHaveNoCycles =
            slices().matching("io.leasehold.spring.(**)").should().beFreeOfCycles();

    /** The rule for packages omits the top one, because internal classes use its annotations and records. */
    @ArchTest
    static void theInternalsOfAPublicTypeDoNotDependOnIt(JavaClasses classes) {
        Map<String, Set<String>> uses = new HashMap<>();
        for (JavaClass type : classes) {
            Set<String> used = uses.computeIfAbsent(topLevelName(type), name -> new HashSet<>());
            type.getDirectDependenciesFromSelf().forEach(each -> used.add(topLevelName(each.getTargetClass())));
        }
        List<String> cycles = new ArrayList<>();
        uses.forEach((type, used) -> used.stream()
                .filter(target -> !type.contains(".internal.") && target.contains(".internal."))
                .flatMap(internal -> path(uses, internal, type, new HashSet<>()).stream())
                .forEach(path -> cycles.add(type + " -> " + path)));

        assertThat(cycles).isEmpty();
    }

    private static String topLevelName(JavaClass type) {
        return type.getBaseComponentType().getName().split("\\$", 2)[0];
    }

    private static Optional<String> path(Map<String, Set<String>> uses, String from, String to, Set<String> visited) {
        if (from.equals(to)) {
            return Optional.of(to);
        }
        if (!visited.add(from)) {
            return Optional.empty();
        }
        return uses.getOrDefault(from, Set.of()).stream()
                .flatMap(next -> path(uses, next, to, visited).stream())
                .findFirst()
                .map(rest -> from + " -> " + rest);
    }

    @ArchTest
    static final ArchRule theTopPackageShowsOnlyTheApi = classes()
            .that()
            .resideInAPackage("io.leasehold.spring")
            .and()
            .areTopLevelClasses()
            .and()
            .doNotHaveSimpleName("package-info")
            .should()
            .bePublic();

    @ArchTest
    static final ArchRule theInternalsKnowNoTechnologyAndNoAutoConfiguration = noClasses()
            .that()
            .resideInAPackage("io.leasehold.spring.internal..")
            .should()
            .dependOnClassesThat()
            .haveNameMatching("io\\.leasehold\\.spring\\.(?!internal\\.)[a-z]+\\..*");

    @ArchTest
    static final ArchRule theStoresDoNotKnowEachOther = slices().matching(
                    "io.leasehold.spring.autoconfigure.internal.(*)..")
            .should()
            .notDependOnEachOther();

    @ArchTest
    static final ArchRule transactionsDoNotKnowThePostProcessor = noClasses()
            .that()
            .resideInAPackage("..spring.transaction")
            .should()
            .dependOnClassesThat()
            .haveNameMatching(".*\\.internal\\.(wiring|leaderonly)\\..*")
            .because("LeaderContext has the work that a thread is doing");

    @ArchTest
    static final ArchRule onlyTheMetricsKnowMeters = noClasses()
            .that()
            .resideOutsideOfPackage("..spring.metrics")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.micrometer.core..")
            .because("an application may exclude it");

    @ArchTest
    static final ArchRule onlyTheObservationsKnowObservations = noClasses()
            .that()
            .resideOutsideOfPackage("..spring.observation")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.micrometer.observation..", "io.micrometer.common..")
            .because("an application may exclude it");

    @ArchTest
    static final ArchRule onlyTheEndpointsTheInfoAndTheHealthGroupsKnowTheActuator = noClasses()
            .that()
            .resideOutsideOfPackages("..spring.endpoint", "..spring.info")
            .and()
            .haveNameNotMatching(".*\\.health\\.LeaderHealth.*")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.springframework.boot.actuate..")
            .because("an application may not have it");

    @ArchTest
    static final ArchRule onlyTheHealthKnowsTheHealthModule = noClasses()
            .that()
            .resideOutsideOfPackage("..spring.health")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.springframework.boot.health..")
            .because("an application may not have it");

    @ArchTest
    static final ArchRule onlyItsPackageKnowsJms = onlyKnows("jms", "jakarta.jms..", "org.springframework.jms..");

    @ArchTest
    static final ArchRule onlyItsPackageKnowsRabbit =
            onlyKnows("rabbit|integration\\.RabbitEndpoint", "com.rabbitmq..", "org.springframework.amqp..");

    @ArchTest
    static final ArchRule onlyItsPackageKnowsKafka =
            onlyKnows("kafka", "org.apache.kafka..", "org.springframework.kafka..");

    @ArchTest
    static final ArchRule onlyItsPackageKnowsPulsar =
            onlyKnows("pulsar", "org.springframework.pulsar..", "org.apache.pulsar..");

    @ArchTest
    static final ArchRule onlyItsPackageKnowsSqs =
            onlyKnows("sqs", "io.awspring..", "software.amazon.awssdk.services.sqs..");

    @ArchTest
    static final ArchRule onlyItsStoresKnowS3 = onlyKnows(
            "autoconfigure\\.(LeaseS3|internal\\.s3\\.)", "software.amazon.awssdk.services.s3..", "io.leasehold.s3..");

    @ArchTest
    static final ArchRule onlySqsAndS3KnowTheAwsSdk =
            onlyKnows("sqs|autoconfigure\\.(LeaseS3|internal\\.s3\\.)", "software.amazon..");

    @ArchTest
    static final ArchRule onlyItsPackageKnowsSpringIntegration =
            onlyKnows("integration", "org.springframework.integration..");

    @ArchTest
    static final ArchRule onlyItsPackageAndItsEndpointsKnowPubSub =
            onlyKnows("pubsub|integration\\.PubSub(Endpoint|Poller)", "com.google..", "io.grpc..");

    @ArchTest
    static final ArchRule onlyItsClassKnowsJackson2 = onlyKnows(
            "pubsub\\.internal\\.json\\.Jackson2", "com.fasterxml.jackson.core..", "com.fasterxml.jackson.databind..");

    @ArchTest
    static final ArchRule onlyItsClassesKnowSpringCloudStream =
            onlyKnows("integration\\.(StreamBind|.*\\$StreamConfiguration)", "org.springframework.cloud..");

    @ArchTest
    static final ArchRule onlyItsPackageAndItsStoresKnowRedis = onlyKnows(
            "redis|autoconfigure\\.(LeaseRedis|internal\\.redis\\.)",
            "org.springframework.data.redis..",
            "io.lettuce..",
            "io.leasehold.redis..");

    private static ArchRule onlyKnows(String room, String... packages) {
        return noClasses()
                .that()
                .haveNameNotMatching("io\\.leasehold\\.spring\\.(" + room + ").*")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(packages)
                .because("an application may not have it");
    }

    @ArchTest
    static final ArchRule onlyTheTestKitKnowsTestTools = noClasses()
            .that()
            .resideOutsideOfPackage("..spring.test")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.junit..", "org.springframework.test..", "io.leasehold.spring.test..")
            .because("an application does not have them when it runs");

    /** Also covers the core's tests. The benchmarks may use it, because they wait for a quiet period. */
    @ArchTest
    static void noTestUsesAwaitilitysDuring(JavaClasses unused) {
        noClasses()
                .that()
                .resideOutsideOfPackage("..bench..")
                .should()
                .callMethodWhere(target(name("during")).and(target(owner(type(ConditionFactory.class)))))
                .because("it starts again after a violation")
                .check(new ClassFileImporter().importPaths("target/test-classes", "../lease-core/target/test-classes"));
    }

    @ArchTest
    static final ArchRule autoConfigurationsAreFinal = classes()
            .that()
            .areAnnotatedWith(AutoConfiguration.class)
            .should()
            .haveModifier(JavaModifier.FINAL)
            .because("an application changes them by its own beans");

    @ArchTest
    static final ArchRule everyBeanGivesWay = methods()
            .that()
            .areAnnotatedWith(Bean.class)
            .and()
            .areDeclaredInClassesThat()
            .haveNameMatching(".*AutoConfiguration(\\$.*)?")
            .should()
            .beAnnotatedWith(ConditionalOnMissingBean.class)
            .andShould()
            .bePackagePrivate();
}
