package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.PartitionedApplication.Work;
import io.leasehold.spring.support.StarterAutoConfigurations;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Tag("slow")
class PartitionPropertiesTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("lease.store=none", "lease.ttl=1h", "lease.leases.feeds.partitions=1");

    @Test
    void eachPartitionGetsARecord() {
        try (PartitionedApplication application =
                PartitionedApplication.start(PartitionedApplication.newDatabase(), new Work())) {
            application.awaitHeld(2);
            application
                    .partitions()
                    .forEach("work", partition -> partition.state().commit("last", "1"));
            assertThat(application.jdbc().queryForList("select name from lease_state where name like '%#%'"))
                    .hasSize(2);
        }
    }

    @Test
    void aLeasesOwnStuckAfterWins() {
        Work work = new Work();
        work.onBegin = partition -> work.hang();
        try (PartitionedApplication application = PartitionedApplication.start(
                PartitionedApplication.newDatabase(),
                work,
                "lease.stuck-after=1d",
                "lease.leases.feeds.stuck-after=5ms")) {
            await().untilAsserted(() -> assertThat(application.partitions().problems())
                    .anyMatch(problem -> problem.description().contains("within PT0.005S")));
        }
    }

    @ParameterizedTest
    @CsvSource({"lease.stuck-after, 0s", "lease.stuck-after, 60", "lease.leases.feeds.stuck-after, 400d"})
    void aTimeOutOfRangeIsRefusedWithThePropertyAndTheRule(String property, String value) {
        runner.withPropertyValues(property + "=" + value)
                .run(context -> assertThat(context.getStartupFailure())
                        .hasMessageContaining("The property " + property + ", set to '" + value + "', is invalid")
                        .hasMessageContaining("between 1 ms and 365 days")
                        .hasMessageContaining("Choose a time in that range"));
    }

    @ParameterizedTest
    @CsvSource({"lease.leases.feeds.partitions, 0", "lease.leases.outbox.partitions, 100000", "lease.weight, 0"})
    void aNumberOutOfRangeIsRefusedWithItsFullKey(String property, String value) {
        runner.withPropertyValues(property + "=" + value)
                .run(context -> assertThat(context.getStartupFailure())
                        .hasMessageContaining("The property " + property + " is " + value + ": it must be between 1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.stuck-after", "lease.leases.feeds.stuck-after"})
    void aValueOfAnotherTypeIsRefused(String property) {
        runner.withPropertyValues(property + "=later")
                .run(context -> assertThat(context.getStartupFailure())
                        .hasStackTraceContaining(property)
                        .hasStackTraceContaining("'later'"));
    }
}
