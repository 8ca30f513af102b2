package io.leasehold.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** What one process with many leases needs, and how many commits a leader gets done. */
final class OneProcess {
    private static final int LEASES = 1_000;
    private static final Duration TTL = Duration.ofSeconds(30);
    /** Six renewals of each lease. */
    private static final Duration REST = Duration.ofSeconds(30);

    /** By then nothing is compiled any more. */
    private static final Duration SETTLING = Duration.ofSeconds(45);

    private static final Duration TAKEOVER = Duration.ofSeconds(20);

    private final Servers servers;
    private final Table table;
    private final List<Contender> available;

    OneProcess(Servers servers, Table table) {
        this.servers = servers;
        this.table = table;
        this.available = Contender.available(servers);
    }

    void measureManyLeases() throws InterruptedException {
        for (Contender contender : List.of(Contender.FILES, Contender.REDIS, Contender.POSTGRES)) {
            if (available.contains(contender)) {
                measureManyLeases(contender);
            }
        }
    }

    private void measureManyLeases(Contender contender) throws InterruptedException {
        try (Replica leader = new Replica(servers, contender, TTL, "many", LEASES);
                Replica standby = new Replica(servers, contender, TTL, "many", LEASES)) {
            leader.join();
            awaitAcquired(leader, LEASES, TAKEOVER);
            standby.join();
            Thread.sleep(SETTLING.toMillis());
            leader.tell("figures");
            long cpuBefore = leader.await("cpu");
            leader.forget("held");
            Thread.sleep(REST.toMillis());
            leader.tell("figures");
            double cpuMs = leader.await("cpu") - cpuBefore;
            long held = leader.await("held");
            String what = Table.number(LEASES) + " leases in one process: ";
            add(what + "held", contender, "", (double) held);
            add(what + "threads at the peak", contender, "", latest(leader, "peak"));
            add(what + "threads at rest", contender, "", latest(leader, "threads"));
            add(what + "sockets", contender, "", latest(leader, "connections"));
            add(what + "CPU a minute at rest", contender, "s", cpuMs / REST.toMillis() * 60);
            standby.forget("acquired");
            leader.forget("begun");
            leader.tell("leave");
            long begun = leader.await("begun");
            List<Long> taken = awaitAcquired(standby, held, TAKEOVER);
            if (!taken.isEmpty()) {
                String all = Table.number(taken.size()) + " taken over after close()";
                add(what + all, contender, "s", (taken.get(taken.size() - 1) - begun) / 1e9);
            }
        }
    }

    private static double latest(Replica replica, String what) {
        replica.await(what);
        return (double) replica.await(what);
    }

    private static List<Long> awaitAcquired(Replica replica, long count, Duration limit) {
        long untilNs = System.nanoTime() + limit.toNanos();
        List<Long> all = new ArrayList<>();
        while (all.size() < count) {
            Long at = replica.poll("acquired", Duration.ofNanos(Math.max(0, untilNs - System.nanoTime())));
            if (at == null) {
                break;
            }
            all.add(at);
        }
        return all;
    }

    private void add(String measured, Contender contender, String unit, double value) {
        table.add(measured, contender.label, unit, new Table.Values(value), "");
    }

    void measureCommits() {
        for (Contender contender : List.of(Contender.FILES_STATE, Contender.REDIS_STATE, Contender.POSTGRES_STATE)) {
            if (available.contains(contender)) {
                try (Replica leader = new Replica(servers, contender, TTL, "commits", 1)) {
                    leader.join();
                    leader.await("acquired");
                    leader.tell("commits");
                    for (String state : List.of("10 small entries", "a state of 1 MB")) {
                        for (int threads : Commits.THREADS) {
                            addCommits(contender, state, threads, leader);
                        }
                    }
                }
            }
        }
    }

    private void addCommits(Contender contender, String state, int threads, Replica leader) {
        List<Double> plain = new ArrayList<>();
        List<Double> replaced = new ArrayList<>();
        List<Double> commits = new ArrayList<>();
        for (int slice = 0; slice <= Commits.SLICES; slice++) {
            plain.add((double) leader.await("plain"));
            if (contender == Contender.FILES_STATE) {
                replaced.add((double) leader.await("replaced"));
            }
            commits.add((double) leader.await("commits"));
        }
        Table.Values measured = new Table.Values(commits.subList(1, commits.size()));
        String beside = share(measured, plain) + " plain writes"
                + (replaced.isEmpty() ? "" : ", " + share(measured, replaced) + " atomic replacements");
        table.add("Commits a second, " + state + ", threads: " + threads, contender.label, "", measured, beside);
    }

    private static String share(Table.Values measured, List<Double> baseline) {
        double limit = new Table.Values(baseline.subList(1, baseline.size())).median();
        return Table.number(100 * measured.median() / limit) + " % of " + Table.number(limit);
    }
}
