package io.leasehold.bench;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.kubernetes.CountedApiServer;
import io.leasehold.kubernetes.KubernetesStores;
import io.leasehold.partition.Partitions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.opentest4j.TestAbortedException;

/** The requests of instances with default settings while no partition moves. */
final class PartitionsAtRest {
    private static final int POSTGRES_INSTANCES = 30;
    private static final int KUBERNETES_INSTANCES = 4;
    private static final int PARTITIONS = 1_000;

    /** An instance polls faster for two renew intervals after a change, and may see that change a poll late. */
    private static final Duration UNTIL_REST = Duration.ofSeconds(13);

    /** A multiple of the renew interval, and of the time for which a connection is kept. */
    private static final Duration WINDOW = Duration.ofSeconds(20);

    private PartitionsAtRest() {}

    /** Leaves the instances running, because the process ends. */
    static void measureOnPostgres(Table table) throws InterruptedException {
        List<HikariDataSource> pools = IntStream.range(0, POSTGRES_INSTANCES)
                .mapToObj(number -> Wire.pool("rest" + number, 10))
                .toList();
        List<Partitions> instances = pools.stream()
                .map(pool -> PartitionStarts.onPostgres("rest", PARTITIONS, pool))
                .toList();
        startAndAwaitRest(instances);
        List<Wire.Traffic> before = pools.stream().map(Wire::traffic).toList();
        rest(instances);
        List<Wire.Traffic> traffic = IntStream.range(0, pools.size())
                .mapToObj(number -> Wire.traffic(pools.get(number)).since(before.get(number)))
                .toList();
        String what = POSTGRES_INSTANCES + " instances at rest, " + Table.number(PARTITIONS) + " partitions: ";
        Table.Values roundTrips = perSecond(traffic, Wire.Traffic::roundTrips);
        Table.Values kilobytes = perSecond(traffic, one -> (one.sent() + one.received()) / 1e3);
        table.add(what + "round trips a second, each", "PostgreSQL", "", roundTrips, "");
        table.add(what + "sent and received a second, each", "PostgreSQL", "kB", kilobytes, "");
    }

    private static Table.Values perSecond(List<Wire.Traffic> traffic, ToDoubleFunction<Wire.Traffic> amount) {
        return new Table.Values(traffic.stream()
                .map(one -> amount.applyAsDouble(one) / WINDOW.toSeconds())
                .toList());
    }

    static void measureOnKubernetes(Table table) throws Exception {
        Path directory = Files.createTempDirectory(Path.of(Server.NONE.address()), "kubernetes");
        try (CountedApiServer server = new CountedApiServer(directory)) {
            List<String> members = IntStream.rangeClosed(0, KUBERNETES_INSTANCES)
                    .mapToObj(number -> "spread-" + number)
                    .toList();
            server.createNamespace("named", members);
            server.createNamespace("unrestricted", List.of());
            measureOnKubernetes(table, server, "named", "Kubernetes, Role with resourceNames");
            measureOnKubernetes(table, server, "unrestricted", "Kubernetes, Role without resourceNames");
        } catch (TestAbortedException e) {
            System.err.println("Left out: " + e.getMessage());
        }
    }

    private static void measureOnKubernetes(Table table, CountedApiServer server, String namespace, String label)
            throws InterruptedException {
        List<KubernetesStores> clients = Stream.generate(() -> server.connect(namespace))
                .limit(KUBERNETES_INSTANCES)
                .toList();
        List<Partitions> instances =
                clients.stream().map(PartitionsAtRest::hint).toList();
        try {
            startAndAwaitRest(instances);
            long before = server.requests();
            rest(instances);
            double perSecond = (double) (server.requests() - before) / WINDOW.toSeconds();
            String what = KUBERNETES_INSTANCES + " instances at rest, 1 partition as a hint: requests a second, in all";
            table.add(what, label, "", new Table.Values(perSecond), "");
        } finally {
            instances.forEach(Partitions::close);
            clients.forEach(KubernetesStores::close);
        }
    }

    /** What the starter makes for {@code lease.spread}. */
    private static Partitions hint(KubernetesStores stores) {
        Partitions partitions = new Partitions(
                LeaseSettings.builder("spread").build(),
                1,
                1,
                settings -> new Partitions.Stores(stores.lease(settings.name()), stores.state(settings.name())),
                new Partitions.Handler() {});
        PartitionWiring.of(partitions).useAsHint();
        return partitions;
    }

    private static void startAndAwaitRest(List<Partitions> instances) {
        instances.forEach(Partitions::start);
        Awaitility.await()
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(250))
                .during(UNTIL_REST)
                .until(() -> isBalanced(instances));
    }

    private static boolean isBalanced(List<Partitions> instances) {
        return instances.stream()
                .map(Partitions::status)
                .allMatch(status -> status.instances().size() == instances.size()
                        && status.held() == status.share()
                        && status.free() == 0
                        && status.failure() == null);
    }

    private static void rest(List<Partitions> instances) throws InterruptedException {
        long moved = moved(instances);
        Thread.sleep(WINDOW.toMillis());
        if (moved(instances) != moved || !isBalanced(instances)) {
            throw new IllegalStateException("The instances weren't at rest");
        }
    }

    private static long moved(List<Partitions> instances) {
        return instances.stream().mapToLong(one -> one.status().moved()).sum();
    }
}
