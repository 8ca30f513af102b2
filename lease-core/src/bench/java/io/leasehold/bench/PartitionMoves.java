package io.leasehold.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** What 1,000 partitions cost on three instances, and how long their work pauses when they move. */
final class PartitionMoves {
    private static final int PARTITIONS = 1_000;
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration REST = Duration.ofSeconds(15);

    private final Servers servers;
    private final Table table;

    PartitionMoves(Servers servers, Table table) {
        this.servers = servers;
        this.table = table;
    }

    void measure() throws Exception {
        for (Contender contender : List.of(
                Contender.FILES_STATE, Contender.REDIS_STATE, Contender.POSTGRES_STATE, Contender.KUBERNETES_STATE)) {
            if (Contender.available(servers).contains(contender)) {
                measure(contender);
            }
        }
    }

    private void measure(Contender contender) throws Exception {
        List<Instance> all = new ArrayList<>();
        try {
            long startNs = System.nanoTime();
            all.add(new Instance(contender));
            awaitHeld(all, List.of(PARTITIONS));
            add("until one instance holds all", contender, "s", (System.nanoTime() - startNs) / 1e9);
            all.add(new Instance(contender));
            awaitHeld(all, List.of(PARTITIONS / 2, PARTITIONS / 2));
            all.add(new Instance(contender));
            awaitHeld(all, List.of(333, 333, 334));
            add("pause of a partition that moves", contender, "ms", pausesMs(all));
            LongSummaryStatistics begunNs = all.get(2).begun.values().stream()
                    .mapToLong(Long::longValue)
                    .summaryStatistics();
            add("from the first move to the last", contender, "s", (begunNs.getMax() - begunNs.getMin()) / 1e9);
            double cpuBefore = cpuSeconds(all);
            Thread.sleep(REST.toMillis());
            add(
                    "CPU a minute at rest, all three",
                    contender,
                    "s",
                    (cpuSeconds(all) - cpuBefore) / REST.toSeconds() * 60);
            long killedNs = System.nanoTime();
            all.remove(1).process.destroyForcibly();
            while (all.stream().mapToInt(instance -> instance.begun.size()).sum() < PARTITIONS) {
                Thread.sleep(10);
            }
            add("until those of a killed instance are held", contender, "s", (System.nanoTime() - killedNs) / 1e9);
        } finally {
            all.forEach(instance -> instance.process.destroyForcibly());
        }
    }

    private void add(String what, Contender contender, String unit, double value) {
        add(what, contender, unit, new Table.Values(value));
    }

    private void add(String what, Contender contender, String unit, Table.Values values) {
        table.add(Table.number(PARTITIONS) + " partitions: " + what, contender.label, unit, values, "");
    }

    private static void awaitHeld(List<Instance> all, List<Integer> expected) throws InterruptedException {
        long untilNs = System.nanoTime() + LIMIT.toNanos();
        List<Integer> held = List.of();
        while (!held.equals(expected)) {
            if (System.nanoTime() - untilNs > 0) {
                throw new IllegalStateException("The instances hold " + held + " partitions, not " + expected);
            }
            Thread.sleep(10);
            held = all.stream().map(instance -> instance.begun.size()).sorted().toList();
        }
    }

    /** From the end on one instance to the begin on the next one. */
    private static Table.Values pausesMs(List<Instance> all) {
        List<Double> pauses = new ArrayList<>();
        Instance newest = all.get(all.size() - 1);
        newest.begun.forEach((partition, begunNs) -> all.stream()
                .filter(instance -> instance != newest && instance.ended.containsKey(partition))
                .mapToLong(instance -> instance.ended.get(partition))
                .max()
                .ifPresent(endedNs -> pauses.add((begunNs - endedNs) / 1e6)));
        return new Table.Values(pauses);
    }

    private static double cpuSeconds(List<Instance> all) {
        return all.stream()
                .mapToDouble(instance -> instance.process
                                .info()
                                .totalCpuDuration()
                                .orElse(Duration.ZERO)
                                .toMillis()
                        / 1e3)
                .sum();
    }

    /** One process, and the partitions that it works on. */
    private final class Instance {
        final Process process;
        final Map<Integer, Long> begun = new ConcurrentHashMap<>();
        final Map<Integer, Long> ended = new ConcurrentHashMap<>();

        Instance(Contender contender) {
            process = servers.run(
                    PartitionProgram.class,
                    contender.name(),
                    String.valueOf(PARTITIONS),
                    String.valueOf(TTL.toMillis()));
            OutputStream keptOpen = process.getOutputStream();
            Thread reader = new Thread(this::read, "partitions " + keptOpen.hashCode());
            reader.setDaemon(true);
            reader.start();
        }

        private void read() {
            try (BufferedReader lines =
                    new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    String[] words = line.split(" ", -1);
                    if (words.length == 3 && words[0].equals("+")) {
                        begun.put(Integer.valueOf(words[1]), Long.valueOf(words[2]));
                    } else if (words.length == 3 && words[0].equals("-")) {
                        begun.remove(Integer.valueOf(words[1]));
                        ended.put(Integer.valueOf(words[1]), Long.valueOf(words[2]));
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
