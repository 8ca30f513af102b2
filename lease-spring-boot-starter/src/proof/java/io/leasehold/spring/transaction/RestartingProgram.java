package io.leasehold.spring.transaction;

import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.support.Replica;
import java.util.List;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** An application that prints what it holds when its startup work runs. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
class RestartingProgram {
    static final String RENEWED = "All leases were renewed";

    /** The arguments are properties of Spring. */
    public static void main(String[] arguments) {
        new SpringApplicationBuilder(RestartingProgram.class)
                .web(WebApplicationType.NONE)
                .initializers(Replica::awaitingTheElection)
                .run(arguments);
    }

    @Bean
    Partitions.Handler handler() {
        return new Partitions.Handler() {};
    }

    @Bean
    ApplicationRunner startupWork(List<LeaderLease> leases, Partitions partitions) {
        return arguments -> {
            List<LeaderLease> held = leases.stream().filter(LeaderLease::isHeld).toList();
            System.out.printf(
                    "Startup work: %s leases, %s partitions%n",
                    held.size(), partitions.held().size());
            // The member leases renew at the same pace, so they have their markers by then too.
            List<Long> before = held.stream().map(RestartingProgram::renewals).toList();
            for (int i = 0; i < held.size(); i++) {
                LeaderLease lease = held.get(i);
                long enough = before.get(i) + 3;
                await().forever().until(() -> renewals(lease) >= enough);
            }
            System.out.println(RENEWED);
        };
    }

    private static long renewals(LeaderLease lease) {
        return lease.counts().renewals().getOrDefault(RenewOutcome.CONFIRMED, 0L);
    }
}
