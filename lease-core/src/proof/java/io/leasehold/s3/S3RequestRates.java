package io.leasehold.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.partition.Partitions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.interceptor.SdkExecutionAttribute;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Counts the requests of three idle instances with default settings, for performance.md. Runs in real time, and only by
 * name.
 *
 * <p>The counts are extrapolated from two minutes on SeaweedFS, after one minute of settling.
 */
class S3RequestRates {
    private static final Duration SETTLING = Duration.ofMinutes(1);
    private static final Duration COUNTING = Duration.ofMinutes(2);
    private static final int PARTITIONS = 12;

    private static final class Counter implements ExecutionInterceptor {
        final Map<String, Integer> counts = new ConcurrentHashMap<>();

        @Override
        public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
            String deployment = context.httpRequest().getUri().toString().contains("outbox") ? "partitions" : "lease";
            counts.merge(
                    deployment + " " + attributes.getAttribute(SdkExecutionAttribute.OPERATION_NAME), 1, Integer::sum);
        }
    }

    @Test
    void threeIdleInstances() throws Exception {
        Counter counter = new Counter();
        List<LeaderLease> leases = new ArrayList<>();
        List<Partitions> partitioned = new ArrayList<>();
        try (S3Client client = SeaweedServer.clientBuilder(
                        SeaweedServer.shared().port(), SeaweedServer.ADMIN)
                .overrideConfiguration(settings -> settings.addExecutionInterceptor(counter))
                .build()) {
            for (int instance = 0; instance < 3; instance++) {
                S3Stores stores = S3Stores.of(
                        client, new S3Stores.Options(SeaweedServer.BUCKET, "rates/", Duration.ofMillis(2500)));
                leases.add(new LeaderLease(
                        LeaseSettings.builder("orders").build(), stores.lease("orders"), stores.state("orders")));
                partitioned.add(new Partitions(
                        LeaseSettings.builder("outbox").build(),
                        PARTITIONS,
                        1,
                        member -> new Partitions.Stores(stores.lease(member.name()), stores.state(member.name())),
                        new Partitions.Handler() {}));
            }
            try {
                leases.forEach(LeaderLease::start);
                partitioned.forEach(Partitions::start);
                Thread.sleep(SETTLING.toMillis());
                counter.counts.clear();
                Thread.sleep(COUNTING.toMillis());
                System.out.println("Requests in " + COUNTING + ": " + new TreeMap<>(counter.counts));
                assertThat(leases).filteredOn(LeaderLease::isHeld).hasSize(1);
                assertThat(partitioned).allMatch(instance -> instance.held().size() == PARTITIONS / 3);
            } finally {
                leases.forEach(LeaderLease::close);
                partitioned.forEach(Partitions::close);
            }
        }
    }
}
