package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.faults.FaultProxy;
import io.leasehold.partition.Partitions;
import io.leasehold.s3.SeaweedServer;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.GenericApplicationContext;

/** Applications without a client bean, on a real SeaweedFS. */
class LeaseS3StoreTest {
    private final SeaweedServer server = SeaweedServer.shared();
    private final String prefix = "leasehold/" + UUID.randomUUID() + "/";
    private final List<Integer> exits = new ArrayList<>();

    private ApplicationContextRunner runner(String accessKey, String... properties) {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withSystemProperties(
                        "aws.accessKeyId=" + accessKey,
                        "aws.secretAccessKey=" + SeaweedServer.SECRET,
                        "aws.disableEc2Metadata=true")
                .withPropertyValues(
                        "lease.name=orders",
                        "lease.ttl=1h",
                        "lease.store=s3",
                        "lease.s3.bucket=" + SeaweedServer.BUCKET,
                        "lease.s3.prefix=" + prefix,
                        "lease.s3.region=us-east-1",
                        "lease.s3.endpoint=http://127.0.0.1:" + server.port(),
                        "lease.s3.path-style=true")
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
        runner.withPropertyValues("lease.check=")
                .withInitializer(context -> ((GenericApplicationContext) context)
                        .registerBean(StoreCheck.class, () -> new StoreCheck(context, printer, exit)))
                .run(context -> assertThat(context).hasFailed());
        return out.toString(StandardCharsets.UTF_8).lines().toList();
    }

    private void assertCheckFails(ApplicationContextRunner runner, String reason) {
        assertThat(check(runner))
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).startsWith("fail  ").contains("s3://", reason));
        assertThat(exits).containsExactly(1);
    }

    @Test
    void aSuccessorContinuesTheState() {
        runner(SeaweedServer.MINIMAL).run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            await().until(lease::isHeld);
            lease.state().commit("orders", "1");
        });
        runner(SeaweedServer.MINIMAL).run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            await().until(lease::isHeld);
            assertThat(lease.requireEpoch()).isEqualTo(2);
            assertThat(context.getBean(StateStore.class).snapshot()).containsEntry("orders", "1");
        });
    }

    @Test
    void twoInstancesSharePartitions() {
        ApplicationContextRunner runner = runner(
                        SeaweedServer.MINIMAL, "lease.leases.feeds.partitions=4", "lease.renew-interval=2s")
                .withBean(PatientStores.class);
        runner.run(first -> runner.run(second -> await().untilAsserted(() -> assertThat(List.of(first, second))
                .allMatch(context -> context.getBean(Partitions.class).held().size() == 2))));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.name=orders", "lease.leases.feeds.partitions=4"})
    void theCheckPassesAndWritesNoRecord(String property) {
        assertThat(check(runner(SeaweedServer.MINIMAL, property)))
                .hasSizeGreaterThanOrEqualTo(3)
                .allMatch(line -> line.startsWith("pass  "));
        assertThat(exits).containsExactly(0);
        assertThat(server.client()
                        .listObjectsV2(
                                request -> request.bucket(SeaweedServer.BUCKET).prefix(prefix))
                        .contents())
                .allMatch(object -> object.key().startsWith(prefix + "probes/"));
    }

    @Test
    void theCheckFailsWithoutTheBucket() {
        assertCheckFails(runner(SeaweedServer.ADMIN, "lease.s3.bucket=missing"), "The bucket 'missing' doesn't exist");
    }

    @Test
    void theCheckFailsWithoutThePermissionToWrite() {
        assertCheckFails(runner(SeaweedServer.READER), "A permission is missing: PutObject");
    }

    @Test
    void theCheckFailsWhileTheServerIsDown() throws Exception {
        try (FaultProxy proxy = new FaultProxy(server.port())) {
            proxy.down();
            assertCheckFails(
                    runner(SeaweedServer.ADMIN, "lease.s3.endpoint=http://127.0.0.1:" + proxy.port()), "Can't check");
        }
    }
}
