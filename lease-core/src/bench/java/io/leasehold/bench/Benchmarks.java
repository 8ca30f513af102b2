package io.leasehold.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs all measurements, or those that {@code -Dleasehold.bench.parts=handovers,kills} names, and prints one table.
 *
 * <p>A run takes about 27 minutes, and skips servers that can't start.
 * {@code -Dleasehold.bench.only=FILES,SPRING_REDIS} selects constants of {@code Contender}.
 * {@code -Dleasehold.bench.classes=PATH} measures another version's classes or jar.
 *
 * <p>The part {@code handovers} measures nine times from the leader's {@code close()} until the standby's listener is
 * called. The part {@code kills} kills the leader three times instead. The other parts are {@code commits},
 * {@code conditional-writes}, {@code leases}, {@code partitions} and {@code partition-costs}.
 */
final class Benchmarks {
    private Benchmarks() {}

    public static void main(String[] args) throws Exception {
        Path classes = Path.of(System.getProperty("leasehold.bench.classes", "target/classes"))
                .toAbsolutePath();
        Path directory = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "bench");
        List<String> parts =
                List.of(System.getProperty("leasehold.bench.parts", "").split(",", -1));
        Table table = new Table();
        try (Servers servers = new Servers(directory, classes)) {
            HandOvers handOvers = new HandOvers(servers, table);
            if (parts.contains("") || parts.contains("handovers")) {
                handOvers.measure();
            }
            if (parts.contains("") || parts.contains("kills")) {
                handOvers.measureKills();
            }
            OneProcess oneProcess = new OneProcess(servers, table);
            if (parts.contains("") || parts.contains("commits")) {
                oneProcess.measureCommits();
            }
            if (parts.contains("") || parts.contains("leases")) {
                oneProcess.measureManyLeases();
            }
            if (parts.contains("") || parts.contains("partitions")) {
                new PartitionMoves(servers, table).measure();
            }
            PartitionCosts.measure(parts, servers, table);
            ConditionalWrites.measure(parts, servers, table);
        }
        table.print();
        System.exit(0);
    }
}
