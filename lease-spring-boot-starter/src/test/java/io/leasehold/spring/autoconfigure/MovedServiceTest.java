package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.autoconfigure.FileService.checkpoints;
import static io.leasehold.spring.autoconfigure.FileService.hold;
import static io.leasehold.spring.autoconfigure.FileService.lead;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.support.PartitionedApplication;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A service starts on a copy of its leases, or with another state. */
@NullMarked
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class MovedServiceTest {
    private final FileService service;

    MovedServiceTest(@TempDir Path root) {
        service = new FileService(root);
    }

    private void commit(String value, String... properties) {
        service.with(properties).run(context -> lead(context).commit("last", value));
    }

    private static Stream<String> errors(CapturedOutput log) {
        return log.getAll().lines().filter(line -> line.contains("ERROR"));
    }

    @Test
    void aCopyWithoutItsStateWarnsFailsTheCheckAndWaits(CapturedOutput log) throws IOException {
        commit("41", "file.path=~/old");
        service.copy("old", "new");
        service.delete("new/state");

        service.with("file.path=~/new").run(context -> {
            assertThat(log).contains("lacks the checkpoints");
            assertThat(CheckOutput.of(service.with("file.path=~/new"))).contains("fail  election of shop", "exit 1");
            HealthIndicator health = context.getBean("leaseHealthIndicator", HealthIndicator.class);
            service.advanceUntil(
                    () -> requireNonNull(health.health()).getStatus().equals(Status.DOWN));

            service.copy("old/state", "new/state");
            service.advanceUntilResumedAt("41", context);
        });
    }

    @Test
    void aStateWithOnlyItsAnchorWarns(CapturedOutput log) throws IOException {
        commit("41", "file.path=~/old");
        service.delete("old/state/term-1.json");

        service.with("file.path=~/old").run(context -> assertThat(log).contains("lacks the checkpoints"));
    }

    @Test
    void anUnreleasedCopyWithoutItsStateFailsTheStartAsTheOriginalDoes() {
        commit("41", "file.path=~/old", "state.path=~/state");
        service.with("file.path=~/old", "state.path=~/state").run(leader -> {
            assertThat(lead(leader).epoch()).isEqualTo(2);
            service.create("new", "other");
            service.copy("old/marker.json", "new/marker.json");
            service.copy("old/term-2.json", "new/term-2.json");

            for (String lease : List.of("old", "new")) {
                service.with("file.path=~/" + lease, "state.path=~/other/empty")
                        .run(context ->
                                assertThat(context).getFailure().cause().hasMessageContaining("lacks the checkpoints"));
            }
        });
    }

    /** On a mount with other inode numbers, the record of a live leader looks like this copy. */
    @Test
    void aSingleInstanceWaitsForTheHolderOfACopiedLease(CapturedOutput log) throws IOException {
        commit("41", "file.path=~/old");
        service.copy("old", "new");
        setReleased("new/term-1.json", false);

        service.with("store=none", "file.path=~/new").run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            await().until(() -> lease.isHeld() || log.getAll().contains("lease.store is none, but"));
            assertThat(lease.isHeld()).isFalse();

            service.advanceUntilResumedAt("41", context);
        });
    }

    @Test
    void aSingleInstanceWaitsForTheHolderOfCopiedPartitions(CapturedOutput log) throws IOException {
        service.create("old");
        service.with("leases.feeds.partitions=1", "file.path=~/old").run(context -> hold(context, 1));
        service.copy("old", "new");
        setReleased("new/feeds-0/term-1.json", false);

        service.with("leases.feeds.partitions=1", "file.path=~/new", "store=none")
                .run(context -> {
                    Partitions partitions = context.getBean(Partitions.class);
                    await().until(() ->
                            !partitions.held().isEmpty() || log.getAll().contains("lease.store is none, but"));
                    assertThat(partitions.held()).isEmpty();

                    setReleased("new/feeds-0/term-1.json", true);
                    hold(context, 1);
                });
    }

    @Test
    void anUnreleasedCopyDoesNotFailAStartWithAnotherStore() throws IOException {
        commit("41", "file.path=~/old");
        service.copy("old", "new");
        setReleased("new/term-1.json", false);

        inDatabase("new", PartitionedApplication.newDatabase())
                .withPropertyValues("lease.store=jdbc")
                .run(context -> assertThat(lead(context).entries()).isEmpty());
    }

    private void setReleased(String file, boolean released) throws IOException {
        Path term = service.path(file);
        String text = Files.readString(term).replace("\"released\":" + !released, "\"released\":" + released);
        Files.move(Files.writeString(service.path("edited"), text), term, StandardCopyOption.ATOMIC_MOVE);
    }

    @Test
    void aCopyIsComparedWithAStateInADatabase() throws IOException {
        String database = PartitionedApplication.newDatabase();
        inDatabase("old", database).run(context -> lead(context).commit("last", "41"));
        service.copy("old", "new");

        inDatabase("new", PartitionedApplication.newDatabase()).run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            service.advanceUntil(() -> lease.isHeld() || lease.status().stateFailure() != null);
            assertThat(lease.status().stateFailure()).contains("is empty");
        });
        inDatabase("new", database).run(context -> service.advanceUntilResumedAt("41", context));
    }

    private ApplicationContextRunner inDatabase(String lease, String url) {
        return service.with(
                        "file.path=~/" + lease,
                        "state.store=jdbc",
                        "jdbc.initialize-schema=always",
                        "renew-interval=1m")
                .withBean(DataSource.class, () -> new DriverManagerDataSource(url));
    }

    @Test
    void copiedPartitionsWaitForTheirStates() throws IOException {
        service.create("old", "old-states", "new-states");
        service.with("leases.feeds.partitions=3", "file.path=~/old", "state.path=~/old-states")
                .run(context -> hold(context, 3)
                        .forEach("work", partition -> partition.state().commit("last", "41")));
        service.copy("old", "new");
        ApplicationContextRunner moved =
                service.with("leases.feeds.partitions=3", "file.path=~/new", "state.path=~/new-states");

        assertThat(CheckOutput.of(moved)).contains("fail  instances of feeds", "exit 1");
        moved.run(context -> {
            Partitions partitions = context.getBean(Partitions.class);
            service.advanceUntil(() -> partitions.stateFailure().isPresent());
            assertThat(partitions.held()).isEmpty();

            service.copy("old-states/feeds#partitions", "new-states/feeds#partitions");
            service.copy("old-states/feeds-0", "new-states/feeds-0");
            service.advanceUntil(() -> checkpoints(partitions).equals(List.of("41", "41", "41")));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"old", "new"})
    void leasesAreSpreadAlthoughOnlyTheirOwnStatesHaveMoved(String leases, CapturedOutput log) throws IOException {
        service.create("old", "old-states", "new-states");
        spread("old", "old-states").run(context -> {
            await().until(() -> led(context).size() == 2 && hints(context) == 2);
            led(context).forEach(lease -> lease.state().commit("last", "41"));
        });
        service.copy("old", "new");
        service.copy("old-states/orders", "new-states/orders");
        service.copy("old-states/invoices", "new-states/invoices");
        ApplicationContextRunner moved = spread(leases, "new-states");

        assertThat(CheckOutput.of(moved)).contains("pass  instances of shop", "exit 0");
        moved.run(first -> {
            service.advanceUntil(() -> led(first).size() == 2 && hints(first) == 2);
            moved.run(second -> await().ignoreException(NotHolderException.class)
                    .untilAsserted(() -> assertThat(List.of(led(first), led(second)))
                            .allSatisfy(share -> assertThat(share)
                                    .extracting(lease -> lease.state().entries())
                                    .containsExactly(Map.of("last", "41")))));
        });
        assertThat(log).doesNotContain("was lost", "begins without");
    }

    private ApplicationContextRunner spread(String leases, String states) {
        return service.with(
                "spread=true",
                "leases.orders.ttl=1h",
                "leases.invoices.ttl=1h",
                "file.path=~/" + leases,
                "state.path=~/" + states);
    }

    private static int hints(ApplicationContext context) {
        return context.getBean(KnownInstances.class).partitions.held().size();
    }

    private static List<LeaderLease> led(ApplicationContext context) {
        return context.getBeanProvider(LeaderLease.class).stream()
                .filter(LeaderLease::isHeld)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "old, empty, 1",
        "copy, empty, 1",
        "damaged, empty, 1",
        "old, backup, 1",
        "old, whole, 0",
        "copy, whole, 0",
        "damaged, whole, 0",
        "unused, empty, 0"
    })
    void aSingleInstanceLeadsAndLogsOneErrorIfCheckpointsAreMissing(
            String lease, String state, int errors, CapturedOutput log) throws IOException {
        commit("7", "file.path=~/old", "state.path=~/whole");
        service.copy("whole", "backup");
        commit("41", "file.path=~/old", "state.path=~/whole");
        service.copy("old", "copy");
        service.copy("old", "damaged");
        Files.writeString(service.path("damaged/term-2.json"), "{");

        commit("42", "store=none", "file.path=~/" + lease, "state.path=~/" + state);
        commit("43", "store=none", "file.path=~/" + lease, "state.path=~/" + state);

        assertThat(errors(log)).hasSize(errors).allMatch(line -> line.contains("Epoch 3 begins without them"));
    }

    @Test
    void aSingleInstanceReportsNoLossForTheMembersOfSpread(CapturedOutput log) throws IOException {
        service.with("spread=true", "file.path=~/old").run(context -> await().until(() -> hints(context) == 1));
        service.delete("old/.instance-0/state");

        service.with("spread=true", "file.path=~/old", "store=none")
                .run(context -> await().until(() -> hints(context) == 1));

        assertThat(errors(log)).isEmpty();
    }

    @Test
    void aSingleInstanceResumesOnceTheOldStateHasReplacedItsOwn() throws IOException {
        commit("41", "file.path=~/old");
        Files.move(service.path("old/state"), service.path("backup"));
        commit("1", "store=none", "file.path=~/old");

        service.delete("old/state");
        service.copy("backup", "old/state");

        service.with("store=none", "file.path=~/old").run(context -> service.advanceUntilResumedAt("41", context));
    }
}
