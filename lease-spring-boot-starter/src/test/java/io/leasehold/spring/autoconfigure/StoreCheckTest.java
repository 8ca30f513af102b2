package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.file.FileStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.util.FileSystemUtils;

/** With --lease.check, an application says whether its stores can be used, and ends. */
@Tag("slow")
class StoreCheckTest {
    private final List<Integer> exits = new ArrayList<>();

    @TempDir
    Path directory;

    private ApplicationContextRunner runner(String... properties) {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues("lease.name=orders", "lease.ttl=1h", "lease.file.path=" + directory, "lease.check=")
                .withPropertyValues(properties);
    }

    private List<String> check(ApplicationContextRunner runner) {
        CheckOutput.forgetEarlierWarnings();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(out, true, StandardCharsets.UTF_8);
        IntConsumer exit = status -> {
            exits.add(status);
            throw new IllegalStateException("The process has ended");
        };
        runner.withInitializer(context -> ((GenericApplicationContext) context)
                        .registerBean(StoreCheck.class, () -> new StoreCheck(context, printer, exit)))
                .run(context -> assertThat(context.getStartupFailure() == null).isEqualTo(exits.isEmpty()));
        return out.toString(StandardCharsets.UTF_8).lines().toList();
    }

    private void assertFails(ApplicationContextRunner runner, String... reason) {
        assertThat(check(runner))
                .anySatisfy(line -> assertThat(line).startsWith("fail  ").contains(reason));
        assertThat(exits).containsExactly(1);
    }

    private static LeaseStore leaseStore(Path path, String name) {
        return FileStores.lease(path, name, new FileStores.Options(true, false));
    }

    private static StateStore stateStore(Path path, String name) {
        return FileStores.state(path.resolve("state"), name, new FileStores.Options(true, false));
    }

    private static void leadOnce(Path path, String name) {
        LeaderLease lease = new LeaderLease(
                LeaseSettings.builder(name).ttl(Duration.ofHours(1)).build(),
                leaseStore(path, name),
                stateStore(path, name));
        try (lease) {
            lease.start();
            await().until(lease::isHeld);
            lease.state().commit("a", "1");
        }
        await().until(() -> lease.status().phase() == Phase.CLOSED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.check=yes", "lease.state.store=none", "lease.spread=true"})
    void storesThatCanBeUsedPass(String property) {
        assertThat(check(runner(property)))
                // The temporary directory may be in memory or in a container.
                .filteredOn(line -> !line.startsWith("warn  " + directory))
                .isNotEmpty()
                .allMatch(line -> line.startsWith("pass  "));
        assertThat(exits).containsExactly(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.name=orders", "lease.leases.feed.partitions=4"})
    void anInstanceWithoutAnElectionGetsAWarning(String property) {
        assertThat(check(runner("lease.store=none", property)))
                .anyMatch(line -> line.startsWith("pass  "))
                .containsOnlyOnce(
                        "warn  lease.store is none, so every instance leads without an election. Run only one instance");
        assertThat(exits).containsExactly(0);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "A copy is recognized by its inode number")
    void aCopiedLeaseGetsAWarning() throws IOException {
        leadOnce(directory.resolve("original"), "orders");
        FileSystemUtils.copyRecursively(directory.resolve("original"), directory.resolve("copy"));

        assertThat(check(runner("lease.file.path=" + directory.resolve("copy"))))
                .anyMatch(line -> line.matches("warn  .* or two instances will lead.*"));
        assertThat(exits).containsExactly(0);
    }

    static class Report {
        @LeaderOnly(onStandby = SKIP)
        public void send() {}
    }

    @Test
    void anAnnotationWithoutEffectFailsTheCheck() {
        assertThat(check(runner().withInitializer(
                                context -> context.getBeanFactory().registerSingleton("report", new Report()))))
                .anyMatch(line -> line.matches("fail  .*@LeaderOnly has no effect on the bean 'report'.*"));
        assertThat(exits).containsExactly(1);
    }

    @Test
    void aStateInMemoryGetsAWarning() {
        assertThat(check(runner("lease.store=none", "lease.file.path=")))
                .anyMatch(line -> line.matches("warn  Lease orders: .* lost with this process"));
        assertThat(exits).containsExactly(0);
    }

    @Test
    void aNameThatOtherInstancesMayNotShareGetsAWarning() {
        assertThat(check(runner("lease.name=orders # eu")))
                .anyMatch(line -> line.matches("warn  lease.name is .* don't share this lease.*"));
        assertThat(exits).containsExactly(0);
    }

    @Test
    void aLeaseThatIsHeldPassesAndKeepsItsLeader() {
        runner("lease.check=false").run(context -> {
            LeaderLease leader = context.getBean(LeaderLease.class);
            await().until(leader::isHeld);
            check(runner());
            assertThat(exits).containsExactly(0);
            leader.state().commit("a", "1");
            assertThat(context.getBean(LeaseStore.class).read().epoch()).isOne();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"false", "no", "0"})
    void aFalseValueStartsTheApplication(String value) {
        assertThat(check(runner("lease.check=" + value))).isEmpty();
        assertThat(exits).isEmpty();
    }

    @Test
    void aStoreThatCannotBeReachedFailsWithItsReason() {
        assertFails(runner().withBean(LeaseStore.class, Unreachable::new), "lease at nowhere: the server is down");
    }

    @Test
    void theApplicationsOwnLeaseIsChecked() {
        assertFails(
                runner().withBean(
                                LeaderLease.class,
                                () -> new LeaderLease(
                                        LeaseSettings.builder("own").build(), new Unreachable(), null)),
                "the server is down");
    }

    @Test
    void theStateOfAnotherLeaseFailsEvenWithLazyInitialization() {
        leadOnce(directory.resolve("other"), "orders");
        assertFails(
                runner(
                                "lease.file.path=" + directory.resolve("new"),
                                "lease.state.path=" + directory.resolve("other/state"))
                        .withInitializer(context ->
                                context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor())),
                "is not the one that was used before");
    }

    @Test
    void aLostStateFails() throws IOException {
        leadOnce(directory, "orders");
        FileSystemUtils.deleteRecursively(directory.resolve("state"));
        assertFails(runner(), "was lost");
    }

    @Test
    void anUnreadableStateFails() throws IOException {
        leadOnce(directory, "orders");
        Files.writeString(directory.resolve("state/term-1.json"), "{");
        assertFails(runner(), "term-1.json");
    }

    @Test
    void everyLeaseBehindPartitionsIsChecked() throws IOException {
        for (String name : List.of("feed-0", "feed-1", "feed-2")) {
            leadOnce(directory.resolve(name), name);
        }
        FileSystemUtils.deleteRecursively(directory.resolve("feed-2/state"));
        assertFails(runner("lease.leases.feed.partitions=4"), "feed-2", "was lost");
    }

    @Test
    void theLeasesBehindSpreadAreChecked() throws IOException {
        Files.createFile(directory.resolve(".instance-1"));
        assertFails(runner("lease.spread=true"), ".instance-1");
    }

    @Test
    void aDisabledStarterFailsInsteadOfRunningTheApplication() {
        runner("lease.enabled=false")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContainingAll("lease.check", "lease.enabled"));
    }

    private static final class Unreachable implements LeaseStore {
        @Override
        public LeaseSnapshot read() throws LeaseStoreException {
            throw new LeaseStoreException("the server is down");
        }

        @Override
        public void initialize() {}

        @Override
        public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String location() {
            return "nowhere";
        }
    }
}
