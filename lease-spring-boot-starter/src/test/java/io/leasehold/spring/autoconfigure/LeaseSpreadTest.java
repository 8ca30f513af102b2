package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.internal.runtime.LeaseInstances;
import io.leasehold.spring.support.StarterAutoConfigurations;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

@Tag("slow")
class LeaseSpreadTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues(
                    "spring.application.name=shop",
                    "lease.spread=true",
                    "lease.ttl=1h",
                    "lease.renew-interval=500ms",
                    "lease.leases.orders.startAttempts=1",
                    "lease.leases.invoices.startAttempts=1",
                    "lease.leases.returns.startAttempts=1",
                    "lease.leases.reports.startAttempts=1");

    private static long led(ApplicationContext context) {
        return context.getBeansOfType(LeaderLease.class).values().stream()
                .filter(LeaderLease::isHeld)
                .count();
    }

    /** The first instance takes a lease back, and keeps it, unless the second claims it within a renew interval. */
    @Test
    void eachInstanceLeadsItsShareOfTheLeasesAndTheLastOneAll() {
        ApplicationContextRunner shared =
                runner.withPropertyValues("lease.file.path=" + directory, "lease.renew-interval=3s");
        shared.run(first -> {
            await().atMost(LONG).until(() -> led(first) == 4);
            shared.run(second -> {
                await().atMost(LONG).until(() -> led(first) == 2 && led(second) == 2);
                assertThat(first).doesNotHaveBean(Partitions.class);
            });
            await().atMost(LONG).until(() -> led(first) == 4);
        });
        assertThat(directory.resolve("shop-0")).isDirectory();
    }

    @Test
    void aLeaseWithTheReservedNameOfAMemberLeaseIsRefused() {
        runner.withPropertyValues("lease.store=none", "lease.leases.shop-1.startAttempts=1")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("The lease name 'shop-1' is reserved"));
    }

    @Test
    void spreadingASingleLeaseListsTheReadyInstancesAndDelaysNoHandOver() {
        ApplicationContextRunner single = new ApplicationContextRunner()
                .withInitializer(TestClock.stopped()::applyTo)
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues(
                        "spring.application.name=shop",
                        "lease.spread=true",
                        "lease.ttl=1h",
                        "lease.renew-interval=500ms",
                        "lease.file.path=" + directory.resolve("lease"));
        single.run(first -> {
            LeaderLease leader = first.getBean(LeaderLease.class);
            await().atMost(LONG).until(leader::isHeld);
            single.run(second -> {
                LeaderLease standby = second.getBean(LeaderLease.class);
                LeaseInstances instances = first.getBean(LeaseInstances.class);
                String holder = standby.status().holder();
                await().atMost(LONG)
                        .until(() -> "ready".equals(instances.of("shop").get(holder)));

                // The clock stands still, so a standby that let others go first would never claim.
                leader.stepDown();
                await().until(standby::isHeld);

                leader.rest(LONG);
                String former = leader.status().holder();
                await().atMost(LONG)
                        .until(() -> "rests"
                                .equals(second.getBean(LeaseInstances.class)
                                        .of("shop")
                                        .get(former)));
            });
        });
        assertThat(directory.resolve("lease/.instance-0/state")).isDirectory();
        assertThat(directory).isDirectoryNotContaining("glob:**shop*");
    }

    @Test
    void withoutALeaseThatHasALeaderTheInstancesHaveNothingMoreToShare() {
        new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues(
                        "spring.application.name=shop",
                        "lease.store=none",
                        "lease.spread=true",
                        "lease.leases.feeds.partitions=2")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("all leases have partitions"));
    }

    @Test
    void aPartitionedLeaseWithTheNameOfTheApplicationIsRefused() {
        runner.withPropertyValues("lease.store=none", "lease.leases.shop.partitions=2")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("has the name that lease.spread uses"));
    }
}
