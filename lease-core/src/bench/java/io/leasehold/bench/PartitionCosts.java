package io.leasehold.bench;

import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** What partitions cost their store. Each piece runs in a process of its own, so that none inherits a heap or threads. */
final class PartitionCosts {
    private static final String PART = "partition-costs";

    private PartitionCosts() {}

    /** Runs all pieces for {@code partition-costs}, and one for a name such as {@code partition-costs.rest}. */
    static void measure(List<String> parts, Servers servers, Table table) throws Exception {
        for (String piece : List.of("commits", "rest", "start", "kubernetes")) {
            boolean wanted = parts.contains("") || parts.contains(PART) || parts.contains(PART + "." + piece);
            if (wanted && (piece.equals("kubernetes") || servers.has(Server.POSTGRES))) {
                run(piece, servers, table);
            }
        }
    }

    private static void run(String piece, Servers servers, Table table) throws Exception {
        Process process = servers.run(PartitionCosts.class, piece);
        try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
            output.lines().forEach(table::addIfRow);
        }
        if (process.waitFor() != 0) {
            throw new IllegalStateException(PART + "." + piece + " has failed");
        }
    }

    public static void main(String[] arguments) throws Exception {
        Table table = new Table();
        switch (arguments[0]) {
            case "commits" -> PartitionCommits.measure(table);
            case "rest" -> PartitionsAtRest.measureOnPostgres(table);
            case "start" -> PartitionStarts.measure(table);
            case "kubernetes" -> PartitionsAtRest.measureOnKubernetes(table);
            default -> throw new IllegalArgumentException("There is no piece " + arguments[0]);
        }
        table.printRows();
        System.exit(0);
    }
}
