package io.leasehold.spring.autoconfigure;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.internal.Causes;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.manual.Manual;
import io.leasehold.state.LeaderState;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.FileSystemUtils;

/** Starts an instance with a new configuration beside a leader with the old one, for each row of one table. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class ConfigurationChangesTest {
    private static final Path TABLE = Path.of("src/proof/resources/configuration-changes.txt");

    /** The table explains them. */
    enum Outcome {
        SAFE,
        REFUSED,
        WAITS,
        HOLDS,
        WARNS,
        UNDETECTED
    }

    record Change(String store, String before, String after, Outcome outcome, String text) {}

    private final ConfiguredInstances instances;

    ConfigurationChangesTest(@TempDir Path directory) {
        instances = new ConfiguredInstances(directory);
    }

    @AfterEach
    void close() throws Exception {
        instances.close();
    }

    static Stream<Change> onFilesAndADatabase() throws IOException {
        return changes("file", "jdbc");
    }

    @ParameterizedTest
    @MethodSource
    void onFilesAndADatabase(Change change, CapturedOutput log) throws Exception {
        verify(change, log);
    }

    static Stream<Change> onTheOtherStores() throws IOException {
        return changes("redis", "kubernetes", "mongodb", "s3");
    }

    @Tag("full")
    @ParameterizedTest
    @MethodSource
    void onTheOtherStores(Change change, CapturedOutput log) throws Exception {
        verify(change, log);
    }

    @Test
    void aLeaseThatHasAlreadyMovedKeepsWorking(CapturedOutput log) throws Exception {
        lead("file", "").close();
        Path marker = Path.of(instances.resolve("$DIR/orders/marker.json"));
        Path aside = Files.move(marker, marker.resolveSibling("aside"));
        lead("file", "leases.orders= state.begin-empty=true").close();
        Files.move(aside, marker);

        var moved = instances.start("file", "leases.orders=");

        await().until(() -> checkpoints(moved).contains("17"));
        assertThat(log).contains("exists twice");
        assertCheckWarns("leases.orders=", "The lease 'orders' exists twice", log);
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "jdbc"})
    void aLeaderWithoutAStateNamesThePropertyAndLeavesTheCheckpointsIntact(String store) throws Exception {
        var old = lead(store, "");
        var stateless = instances.start(store, "state.store=none");
        LeaderLease lease = stateless.getBean(LeaderLease.class);
        assertThat(lease.isHeld()).isFalse();
        old.close();
        await().until(lease::isHeld);

        assertThatThrownBy(lease::state).hasMessageContaining("If lease.state.store is none, remove that property");

        assertTakesOver(stateless, instances.start(store, ""));
    }

    @Test
    void aRefusedLeaseLeavesNoDirectory() throws Exception {
        lead("file", "").close();

        assertThatThrownBy(() -> instances.start("file", "leases.orders=")).hasStackTraceContaining("already exists");
        assertThat(Path.of(instances.resolve("$DIR/orders/orders"))).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"'', leases.orders.partitions=1", "leases.orders.partitions=1, ''"})
    void aRollbackToALeaseThatWasUsedBeforeIsRefusedWhileTheOtherIsHeld(String first, String second) throws Exception {
        lead("jdbc", first).close();
        var moved = lead("jdbc", second + " state.begin-empty=true");

        assertThatThrownBy(() -> instances.start("jdbc", first)).hasStackTraceContaining("still holds the lease");

        moved.close();
        assertThat(states(lead("jdbc", first))).isNotEmpty();
    }

    @Test
    void aSecondDeploymentWithOtherWorkStartsAndIsWarnedOnce(CapturedOutput log) throws Exception {
        lead("jdbc", "");

        lead("jdbc", "name=orders leases.feeds.partitions=1").close();
        lead("jdbc", "name=orders leases.feeds.partitions=1");

        assertThat(log.getAll()).containsOnlyOnce("still holds the lease 'orders'");
    }

    @Test
    void anInstanceStartsOnARestoredDatabaseBeforeTheLeaseHasExpired() throws Exception {
        var killed = lead("jdbc", "");
        JdbcTemplate jdbc = new JdbcTemplate(killed.getBean(DataSource.class));
        var expiry = jdbc.queryForMap("select expires_at from lease").get("expires_at");
        killed.close();
        jdbc.update("update lease set epoch = 2, state = '2/1', released = 'false', expires_at = ?", expiry);

        assertThat(instances.start("jdbc", "").isRunning()).isTrue();
    }

    /** A retry of the check can come after the election. */
    @Test
    void aLateCheckWarnsAlthoughThisInstanceLeads(CapturedOutput log) throws Exception {
        var moved = lead("file", "store=jdbc");
        lead("file", "state.begin-empty=true");

        moved.getBean(ConfiguredStores.class).checkChanges();

        assertThat(log).contains("still holds the lease 'orders' in files");
    }

    @Test
    void aRollbackToAnOlderStateInFilesIsRefused() throws Exception {
        lead("file", "").close();
        FileSystemUtils.copyRecursively(
                Path.of(instances.resolve("$DIR/orders/state")), Path.of(instances.resolve("$DIR/moved")));
        LeaseStore lease = lead("file", "state.path=$DIR/moved").getBean(LeaseStore.class);
        await().until(() -> requireNonNull(lease.read().record()).state().epoch() > 1);

        assertThatThrownBy(() -> instances.start("file", ""))
                .hasStackTraceContaining("follow lease-core/docs/recovery.md");
    }

    @ParameterizedTest
    @CsvSource({"leases.orders.partitions=1, still holds", "jdbc.state-table=other, follow lease-core/docs/recovery.md"
    })
    void theCheckCommandFailsWhereTheStartWould(String change, String text, CapturedOutput log) throws Exception {
        lead("jdbc", "");
        List<Integer> exitCodes = new ArrayList<>();
        instances.onExit(exitCodes::add);

        assertThatThrownBy(() -> instances.start("jdbc", change + " check=true"))
                .hasStackTraceContaining(text);

        assertThat(exitCodes).containsExactly(1);
        assertThat(log).contains("fail  configuration: ");
    }

    @ParameterizedTest
    @CsvSource({
        "true, leases.reports=, both instances can work at once",
        "false, leases.reports=, no checkpoints are copied",
        "false, state.store=jdbc state.begin-empty=true, lacks the checkpoints"
    })
    void theCheckCommandWarnsWhereTheStartWould(boolean oldLeads, String change, String text, CapturedOutput log)
            throws Exception {
        var old = lead("file", "");
        if (!oldLeads) {
            old.close();
        }

        assertCheckWarns(change, text, log);
    }

    private void assertCheckWarns(String properties, String text, CapturedOutput log) throws Exception {
        CheckOutput.forgetEarlierWarnings();
        instances.start("file", properties + " check=true");

        assertThat(log.getAll().lines())
                .filteredOn(line -> line.startsWith("warn  ") && line.contains(text))
                .hasSize(1);
    }

    /** Spring caches the contexts of earlier tests, and before Spring Boot 4 they keep their leases. */
    @ParameterizedTest
    @CsvSource({"leases.orders.partitions=1, still holds", "jdbc.state-table=other, follow lease-core/docs/recovery.md"
    })
    void theContextOfATestStartsWithAWarning(String change, String text, CapturedOutput log) throws Exception {
        lead("jdbc", "");
        instances.markAsTests();

        assertThat(instances.start("jdbc", change).isRunning()).isTrue();
        await().untilAsserted(() -> assertThat(log).contains(text));
    }

    @ParameterizedTest
    @CsvSource({
        "'', leases.orders= leases.reports=",
        "'', file.path=$DIR/orders/below",
        "state.path=$DIR/s, state.path=$DIR/s leases.orders="
    })
    void aTestLeadsInADirectoryBelowThatOfAnotherTest(String first, String second, CapturedOutput log)
            throws Exception {
        instances.markAsTests();
        lead("file", first);

        lead("file", second);

        assertThat(log.getAll().lines()).anyMatch(line -> line.contains("WARN") && line.contains("already exists"));
    }

    @Test
    void aTestStartsInADirectoryAboveThatOfAnotherTestAndLogsWhyItCannotLead(CapturedOutput log) throws Exception {
        instances.markAsTests();
        lead("file", "file.path=$DIR leases.orders=");

        instances.start("file", "file.path=$DIR");

        await().untilAsserted(() -> assertThat(log).contains("already exists", "has no marker, but holds orders"));
    }

    private void verify(Change change, CapturedOutput log) throws Exception {
        var old = lead(change.store, change.before);
        String text = instances.resolve(change.text);
        switch (change.outcome) {
            case SAFE -> {
                assertTakesOver(old, instances.start(change.store, change.after));
                assertThat(log).doesNotContain("recovery.md", "deployments.md", "exists twice");
            }
            case REFUSED -> {
                Throwable refusal = assertThatThrownBy(() -> instances.start(change.store, change.after))
                        .hasStackTraceContaining(text)
                        .actual();
                assertThat(checkpoints(old)).contains("17");
                if (change.before.contains("store=none")) {
                    // Without an election, only one instance may run.
                    old.close();
                }
                if (text.contains("lease.")) {
                    assertTakesOver(old, instances.start(change.store, withRemedy(change.after, refusal)));
                }
            }
            case WAITS -> {
                var next = instances.start(change.store, change.after);
                await().until(() -> log.getAll().contains(text));
                assertThat(states(next)).isEmpty();
            }
            case HOLDS -> {
                old.close();
                assertThatThrownBy(() -> instances.start(change.store, change.after))
                        .hasStackTraceContaining(text);
                assertThat(instances
                                .start(change.store, change.after + " state.begin-empty=true")
                                .isRunning())
                        .isTrue();
            }
            case WARNS -> {
                old.close();
                instances.start(change.store, change.after);
                assertThat(log.getAll().lines()).anyMatch(line -> line.contains("WARN") && line.contains(text));
            }
            case UNDETECTED -> {
                var next = instances.start(change.store, change.after);
                await().until(() -> !states(next).isEmpty());
                assertThat(Manual.page("deployments.md")
                                .table("### Changes that no instance can detect")
                                .keySet())
                        .anyMatch(row -> row.contains(text));
            }
        }
    }

    private static void assertTakesOver(ConfigurableApplicationContext old, ApplicationContext next) {
        assertThat(!old.isActive() || states(next).isEmpty() || states(old).isEmpty())
                .isTrue();
        old.close();
        await().until(() -> checkpoints(next).contains("17"));
    }

    private static String withRemedy(String properties, Throwable refusal) {
        String action = Causes.of(refusal).stream()
                .filter(LeaseConfigurationException.class::isInstance)
                .map(cause -> ((LeaseConfigurationException) cause).action())
                .findFirst()
                .orElseThrow();
        String kept = action.startsWith("Remove") ? properties.replace(".partitions=1", ".ttl=1h") : properties;
        return Pattern.compile("[Ss]et lease\\.(\\S+)")
                .matcher(action.substring(0, action.indexOf(". ")))
                .results()
                .map(setting -> setting.group(1))
                .collect(Collectors.joining(" ", kept + " ", ""));
    }

    /** Returns once the instance has committed a checkpoint, and a renewal has noted that in the lease. */
    private ConfigurableApplicationContext lead(String store, String properties) throws Exception {
        var leader = instances.start(store, properties);
        await().ignoreExceptions().untilAsserted(() -> states(leader).get(0).commit("last", "17"));
        for (LeaseStore lease : leader.getBeansOfType(LeaseStore.class).values()) {
            await().until(() -> {
                LeaseRecord record = lease.read().record();
                return record == null || record.state().epoch() > 0;
            });
        }
        return leader;
    }

    /** The states of the leases and partitions on which the instance works. The lease "reports" has other work. */
    private static List<LeaderState> states(ApplicationContext instance) {
        List<LeaderState> states = new ArrayList<>();
        instance.getBeanProvider(LeaderLease.class).stream()
                .filter(lease -> lease.isHeld() && !lease.settings().name().equals("reports"))
                .forEach(lease -> states.add(lease.state()));
        instance.getBeanProvider(Partitions.class)
                .forEach(partitions -> partitions.forEach("work", partition -> states.add(partition.state())));
        return states;
    }

    private static List<String> checkpoints(ApplicationContext instance) {
        return states(instance).stream()
                .flatMap(state -> state.get("last").stream())
                .toList();
    }

    private static Stream<Change> changes(String... stores) throws IOException {
        return Files.readAllLines(TABLE).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(line -> line.split(" *\\| *", -1))
                .flatMap(row -> Stream.of(stores)
                        .filter(store -> row[0].equals(store)
                                || row[0].equals("all")
                                || (row[0].equals("servers") && !store.equals("file")))
                        .map(store -> new Change(store, row[1], row[2], Outcome.valueOf(row[3]), row[4])));
    }
}
