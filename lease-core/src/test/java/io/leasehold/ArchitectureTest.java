package io.leasehold;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.CanBeAnnotated.Predicates.annotatedWith;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.leasehold.internal.BoundedCall;
import io.leasehold.internal.Workers;
import io.leasehold.partition.Partitions;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.LeaderState;
import io.leasehold.store.ConditionalLeaseStore;
import java.time.Clock;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.Set;
import java.util.Timer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

@AnalyzeClasses(packages = "io.leasehold", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class ArchitectureTest {
    private static final String CORE = "io.leasehold";
    private static final String ELECTION = "io.leasehold.internal.election..";
    private static final String FENCED_STATE = "io.leasehold.internal.state..";
    private static final String PARTITIONS = "io.leasehold.internal.partition..";
    private static final String CRASH = "io.leasehold.internal.crash..";
    private static final String TERM = "io.leasehold.internal.term..";
    private static final String TELEMETRY = "io.leasehold.internal.telemetry..";
    private static final String VALUES = "io.leasehold.internal.value..";
    private static final String INTERNAL = "io.leasehold.internal..";
    private static final String STORE = "io.leasehold.store..";
    private static final String STATE = "io.leasehold.state..";
    /** Has a console, and an exit code. */
    private static final String COMMAND = "io.leasehold.file.CheckCommand";

    private static final String[] BACK_ENDS = {
        "io.leasehold.file..",
        "io.leasehold.memory..",
        "io.leasehold.jdbc..",
        "io.leasehold.redis..",
        "io.leasehold.kubernetes..",
        "io.leasehold.s3..",
        "io.leasehold.mongodb.."
    };
    private static final String[] STORES = Stream.concat(
                    Stream.of(STORE, STATE, "io.leasehold.versioned..", "io.leasehold.internal.sql.."),
                    Stream.of(BACK_ENDS))
            .toArray(String[]::new);

    @ArchTest
    static final ArchRule CORE_KNOWS_NO_SPRING = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.springframework..", "jakarta..", "io.micrometer..")
            .because("the lease is used without Spring too; the starter adapts it");

    @ArchTest
    static final ArchRule STORES_HOLD_NO_TIME = noClasses()
            .that()
            .resideInAnyPackage(STORES)
            .and()
            .doNotHaveFullyQualifiedName(COMMAND)
            .and()
            // It pauses between a fixed number of attempts on a file in use, and reads no clock.
            .doNotHaveFullyQualifiedName("io.leasehold.file.WindowsFiles")
            .should(askForTheTime())
            .because(
                    "when a lease expires is decided in one place, the election, with clocks that a test moves by hand");

    @ArchTest
    static void onlyTheListedStoreClassesUseOtherThreads(JavaClasses classes) {
        assertThat(classes.that(resideInAnyPackage(STORES)).stream()
                        .filter(ArchitectureTest::usesOtherThreads)
                        .map(type -> type.getName().replaceAll(".*\\.|\\$.*", "")))
                .as("a store does I/O on its caller's thread, unless there is a reason")
                .containsOnly(
                        "DirectoryWatcher", // The watch service needs a waiting thread.
                        "DirectReads", // The channel needs an executor, which stays on the caller's thread.
                        "SessionExecutor", // A JDBC call can block beyond its timeout.
                        "ExtraWorkers", // Commits of different partitions run in parallel.
                        "H2Dialect", // Ends the transactions that block a new leader.
                        "MongoCalls", // The driver's timeout doesn't cover a blocked socket write.
                        "RedisConnector", // Asks the next sentinel while one is silent.
                        "ApiObject", // A Kubernetes request can block beyond its timeout.
                        "ConditionProbe", // Races several writes.
                        "TimeLimit", // The SDK's timeout doesn't cover the look-up of credentials.
                        "TokenRefresh", // A credential plug-in can take longer than a request may.
                        "PodProcess"); // Checks in the background that its pod is visible.
    }

    @ArchTest
    static final ArchRule STORES_HOLD_NO_LEADERSHIP = noClasses()
            .that()
            .resideInAnyPackage(STORES)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(CORE, PARTITIONS, ELECTION, FENCED_STATE, CRASH, TERM, TELEMETRY)
            .because(
                    "a store reads and conditionally replaces; who leads is decided by the election, the same for all");

    @ArchTest
    static final ArchRule BACK_ENDS_KNOW_NOTHING_OF_EACH_OTHER = slices().assignedFrom(backEnds())
            .should()
            .notDependOnEachOther()
            .because("a user of one back end gets none of another's libraries");

    @ArchTest
    static final ArchRule CORE_KNOWS_NO_BACK_END = noClasses()
            .that()
            .resideInAnyPackage(CORE, STORE, STATE, "io.leasehold.internal..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(BACK_ENDS)
            .because("the election drives every store by its contract alone");

    @ArchTest
    static final ArchRule THE_INTERNALS_KNOW_NO_BASE_CLASS_OF_A_STORE = noClasses()
            .that()
            .resideInAnyPackage(ELECTION, FENCED_STATE, PARTITIONS)
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(ConditionalLeaseStore.class, ConditionalStateStore.class)
            .because("a wrapper hides the base class, so a store has to be asked what it can do");

    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES = slices().matching("io.(**)")
            .should()
            .beFreeOfCycles()
            .ignoreDependency(resideInAPackage(CORE), resideInAPackage(INTERNAL))
            .ignoreDependency(resideInAPackage("io.leasehold.partition"), resideInAPackage(PARTITIONS))
            .because(
                    "each package can be understood alone; the API delegates to the internals, which use its value types");

    @ArchTest
    static final ArchRule THE_TOP_PACKAGE_IS_THE_API = classes()
            .that()
            .resideInAnyPackage(CORE, "io.leasehold.partition")
            .and()
            .areTopLevelClasses()
            .and()
            .doNotHaveSimpleName("package-info")
            .should()
            .bePublic()
            .because("the implementation is below internal");

    @ArchTest
    static final ArchRule THE_INTERNALS_DO_NOT_USE_THE_ENTRY_POINT = noClasses()
            .that()
            .resideInAPackage(INTERNAL)
            .and()
            .resideOutsideOfPackage(PARTITIONS)
            .should()
            .dependOnClassesThat()
            .areAssignableTo(LeaderLease.class)
            .because("only the partitions are built on top of whole elections");

    @ArchTest
    static final ArchRule PARTITIONS_IS_ONLY_A_FRONT = noClasses()
            .that()
            .resideInAPackage(INTERNAL)
            .should()
            .dependOnClassesThat(equivalentTo(Partitions.class))
            .because("it delegates to the internals, which can be understood without it");

    @ArchTest
    static final ArchRule ONLY_THE_EDGE_USES_THE_NESTED_TYPES_OF_PARTITIONS = noClasses()
            .that()
            .resideInAPackage(INTERNAL)
            .and()
            .haveNameNotMatching(".*\\.(PartitionWiring|ConfiguredMemberStore)")
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(Partitions.class)
            .because("a file that imports one of them forms a cycle with Partitions, as does every file in between");

    @ArchTest
    static final ArchRule THE_INTERNALS_DEPEND_IN_ONE_DIRECTION = layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .layer("partitions")
            .definedBy(PARTITIONS)
            .layer("election")
            .definedBy(ELECTION)
            .layer("state")
            .definedBy(FENCED_STATE)
            .layer("crash")
            .definedBy(CRASH)
            .layer("telemetry")
            .definedBy(TELEMETRY)
            .layer("term")
            .definedBy(TERM)
            .layer("tools")
            .definedBy("io.leasehold.internal", "io.leasehold.internal.json", VALUES)
            .whereLayer("partitions")
            .mayNotBeAccessedByAnyLayer()
            .whereLayer("election")
            .mayOnlyBeAccessedByLayers("partitions")
            .whereLayer("state")
            .mayOnlyBeAccessedByLayers("partitions", "election")
            .whereLayer("crash")
            .mayOnlyBeAccessedByLayers("election")
            .whereLayer("telemetry")
            .mayOnlyBeAccessedByLayers("partitions", "election", "state")
            .whereLayer("term")
            .mayOnlyBeAccessedByLayers("partitions", "election", "state", "crash", "telemetry");

    @ArchTest
    static final ArchRule THE_API_SHOWS_NO_INTERNALS = classes()
            .that()
            .resideOutsideOfPackage(INTERNAL)
            .should(showOnly(
                    type -> !resideInAPackage(INTERNAL).test(type.getBaseComponentType()), "no internal types"))
            .because("internal types change without notice");

    @ArchTest
    static final ArchRule JACKSON_IN_ONE_PLACE = noClasses()
            .that()
            .resideOutsideOfPackages("io.leasehold.internal.json", VALUES)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("tools.jackson..", "com.fasterxml..")
            .because("what is written down is read as strictly by every store");

    @ArchTest
    static final ArchRule DATA_BINDING_ONLY_FOR_RECORDS = noClasses()
            .that()
            .haveNameNotMatching("io\\.leasehold\\.internal\\.value\\."
                    + "(RecordMapper|FieldReaders|FieldWriters|SqlTimes|StoredFields|RecordShape)(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("tools.jackson.databind..")
            .because("its set-up delays the first election, and its reflection needs metadata in a native image");

    @ArchTest
    static final ArchRule ONLY_CHECKPOINTS_ARE_CONVERTED = classes()
            .that()
            .resideInAPackage(VALUES)
            .should()
            .onlyHaveDependentClassesThat(resideInAPackage(VALUES).or(equivalentTo(LeaderState.class)))
            .because("the stores have to work where Jackson's mapper can't be loaded");

    @ArchTest
    static final ArchRule LETTUCE_IN_ONE_PLACE = noClasses()
            .that()
            .resideOutsideOfPackage("io.leasehold.redis")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.lettuce..", "io.netty..")
            .because("a user of another store does not have it");

    @ArchTest
    static final ArchRule ONLY_THE_CONNECTIONS_SHOW_LETTUCE = classes()
            .that()
            .arePublic()
            .and()
            .haveNameNotMatching("io\\.leasehold\\.redis\\.Redis(Stores|Connections)")
            .should(showOnly(
                    type -> !resideInAnyPackage("io.lettuce..", "io.netty..").test(type.getBaseComponentType()),
                    "no types of Lettuce"))
            .because("another version must not break who uses a store; where to connect to is said in its own words");

    @ArchTest
    static final ArchRule THE_CLIENT_OF_KUBERNETES_IN_ONE_PLACE = noClasses()
            .that()
            .resideOutsideOfPackage("io.leasehold.kubernetes")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.fabric8..")
            .because("a user of another store has none of its jars");

    @ArchTest
    static final ArchRule PUBLIC_TYPES_SHOW_NO_MORE_OF_KUBERNETES_THAN_ITS_CLIENT = classes()
            .that()
            .arePublic()
            .should(showOnly(
                    type -> !type.getPackageName().startsWith("io.fabric8")
                            || type.getName().equals("io.fabric8.kubernetes.client.KubernetesClient"),
                    "no types of fabric8 but the client"))
            .because("the client is the application's own, and all that a store needs of it");

    @ArchTest
    static final ArchRule THE_AWS_SDK_IN_ONE_PLACE = noClasses()
            .that()
            .resideOutsideOfPackage("io.leasehold.s3")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("software.amazon..")
            .because("it is optional");

    @ArchTest
    static final ArchRule THE_MONGODB_DRIVER_IN_ONE_PLACE = noClasses()
            .that()
            .resideOutsideOfPackage("io.leasehold.mongodb")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("com.mongodb..", "org.bson..")
            .because("it is optional");

    @ArchTest
    static final ArchRule NOBODY_ENDS_THE_PROCESS = noClasses()
            .that()
            .doNotHaveFullyQualifiedName(COMMAND)
            .should()
            .callMethod(System.class, "exit", int.class)
            .orShould()
            .callMethod(Runtime.class, "exit", int.class)
            .orShould()
            .callMethod(Runtime.class, "halt", int.class)
            .because("a process that loses its lease is a standby, and can lead again");

    @ArchTest
    static final ArchRule NOBODY_WRITES_TO_THE_CONSOLE = noClasses()
            .that()
            .doNotHaveFullyQualifiedName(COMMAND)
            .should()
            .accessField(System.class, "out")
            .orShould()
            .accessField(System.class, "err")
            .because("a library logs through slf4j");

    @ArchTest
    static final ArchRule PUBLIC_TYPES_SHOW_ONLY_PUBLIC_TYPES = classes()
            .that()
            .arePublic()
            .should(showOnly(type -> isPublic(type.getBaseComponentType()), "types that users can name"))
            .because("a signature that its user cannot write down cannot be used");

    @ArchTest
    static final ArchRule PUBLIC_TYPES_SHOW_NO_JACKSON = classes()
            .that()
            .arePublic()
            .should(showOnly(
                    type -> !resideInAnyPackage("tools.jackson..", "com.fasterxml..")
                            .test(type.getBaseComponentType()),
                    "no types of Jackson"))
            .because("another version, or another library, must not break who uses this one");

    @ArchTest
    static final ArchRule PACKAGES_ARE_NULL_MARKED = classes()
            .that()
            .resideInAPackage("io.leasehold..")
            .should(new ArchCondition<>("be in a package that is @NullMarked") {
                @Override
                public void check(JavaClass type, ConditionEvents events) {
                    boolean marked =
                            annotatedWith("org.jspecify.annotations.NullMarked").test(type.getPackage());
                    events.add(new SimpleConditionEvent(type, marked, type.getName() + " is in an unmarked package"));
                }
            })
            .because("what may be null is checked by the compiler, in every package");

    private static SliceAssignment backEnds() {
        return new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                return Stream.of(BACK_ENDS)
                        .filter(name -> resideInAnyPackage(name).test(type))
                        .findFirst()
                        .map(SliceIdentifier::of)
                        .orElse(SliceIdentifier.ignore());
            }

            @Override
            public String getDescription() {
                return "back ends";
            }
        };
    }

    private static ArchCondition<JavaClass> askForTheTime() {
        Set<String> clocks = Set.of(
                Clock.class.getName(),
                Instant.class.getName(),
                LocalDateTime.class.getName(),
                OffsetDateTime.class.getName(),
                ZonedDateTime.class.getName());
        return new ArchCondition<>("ask for the time") {
            @Override
            public void check(JavaClass type, ConditionEvents events) {
                for (JavaAccess<?> access : type.getAccessesFromSelf()) {
                    String owner = access.getTargetOwner().getName();
                    String name = access.getName();
                    boolean asks = (owner.equals(System.class.getName())
                                    && Set.of("nanoTime", "currentTimeMillis").contains(name))
                            || (clocks.contains(owner) && name.equals("now"))
                            || owner.equals(Clock.class.getName())
                            || (owner.equals(Date.class.getName()) && name.equals("<init>"))
                            || (owner.equals(Thread.class.getName()) && name.equals("sleep"));
                    events.add(new SimpleConditionEvent(type, asks, access.getDescription()));
                }
            }
        };
    }

    private static boolean usesOtherThreads(JavaClass type) {
        return type.isAssignableTo(Thread.class)
                || type.getAccessesFromSelf().stream().anyMatch(ArchitectureTest::involvesAnotherThread);
    }

    private static boolean involvesAnotherThread(JavaAccess<?> access) {
        JavaClass owner = access.getTargetOwner();
        String name = access.getName();
        return (owner.isAssignableTo(Thread.class)
                        && Set.of("<init>", "start", "join").contains(name))
                || (owner.isAssignableTo(CompletionStage.class) && name.endsWith("Async"))
                || Stream.of(
                                Executor.class,
                                Executors.class,
                                LockSupport.class,
                                Timer.class,
                                Workers.class,
                                BoundedCall.class)
                        .anyMatch(owner::isAssignableTo);
    }

    private interface Allowed {
        boolean test(JavaClass type);
    }

    private static boolean isPublic(JavaClass type) {
        return type.isPrimitive()
                || (type.getModifiers().contains(JavaModifier.PUBLIC)
                        && type.getEnclosingClass()
                                .map(ArchitectureTest::isPublic)
                                .orElse(true));
    }

    /** Looks at every public and protected member, its parameters, results, exceptions and type arguments. */
    private static ArchCondition<JavaClass> showOnly(Allowed allowed, String description) {
        return new ArchCondition<>("show only " + description) {
            @Override
            public void check(JavaClass type, ConditionEvents events) {
                if (!isPublic(type)) {
                    return;
                }
                Stream.concat(Stream.of(type.getRawSuperclass().stream()), Stream.of(type.getRawInterfaces().stream()))
                        .flatMap(types -> types)
                        .forEach(shown -> report(type, type.getName(), shown, events));
                for (JavaMember member : type.getMembers()) {
                    if (member.getModifiers().contains(JavaModifier.PUBLIC)
                            || member.getModifiers().contains(JavaModifier.PROTECTED)) {
                        shownBy(member).forEach(shown -> report(type, member.getFullName(), shown, events));
                    }
                }
            }

            private void report(JavaClass type, String where, JavaClass shown, ConditionEvents events) {
                events.add(new SimpleConditionEvent(type, allowed.test(shown), where + " shows " + shown.getName()));
            }
        };
    }

    private static Stream<JavaClass> shownBy(JavaMember member) {
        Stream<JavaClass> thrown =
                member instanceof JavaCodeUnit unit ? unit.getExceptionTypes().stream() : Stream.empty();
        return Stream.concat(member.getAllInvolvedRawTypes().stream(), thrown);
    }
}
