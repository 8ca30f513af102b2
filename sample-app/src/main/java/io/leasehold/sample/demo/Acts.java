package io.leasehold.sample.demo;

import io.leasehold.sample.demo.Database.Leader;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The script of the demo: starts processes, injects faults and checks the results. Used by one thread. */
final class Acts {
    private static final String FAILOVER_ROW = "  %-20s %-12s %-12s %s";

    private final Processes processes;
    private final Database database;
    private final Terminal terminal;
    private final DemoOptions options;
    private final Poller poller;
    private final InstanceClient client;
    private final WorkChecks work;
    private final List<String> failovers = new ArrayList<>();

    /** The leader that was printed last. */
    private Leader announced = Leader.NONE;

    Acts(Processes processes, Database database, Poller poller, Terminal terminal, DemoOptions options) {
        this.processes = processes;
        this.database = database;
        this.poller = poller;
        this.terminal = terminal;
        this.options = options;
        this.client = new InstanceClient(processes, options.timeout());
        this.work = new WorkChecks(processes, database, poller, terminal, options.ttl());
    }

    /**
     * Runs all acts, with the backend already up. The instances of acts 5 and 6 start early, during steps that mostly wait and
     * that tolerate the extra load.
     *
     * @return whether all checks passed
     */
    boolean play() throws Exception {
        work.prepare();
        electFirstLeader();
        runUndisturbed();
        boolean passed = killLeader();
        processes.start(Processes.ON_FILES, "for act 5");
        runUndisturbed();
        freezeLeader();
        runUndisturbed();
        passed &= shutDownLeader();
        passed &= countOrders();

        FailingReadsAct failingReads = new FailingReadsAct(processes, client, poller, terminal, options.ttl());
        passed &= failingReads.failBriefly();
        processes.start(Processes.READERS, "for act 6");
        passed &= failingReads.failPastTheTtl();

        return shareFeeds() && passed;
    }

    private void electFirstLeader() throws Exception {
        terminal.heading("Act 1: the replicas A and B elect a leader, which stores the orders");
        processes.start(List.of(Processes.PUBLISHER), "to send orders and payments");
        processes.start(Processes.REPLICAS, "to store them");
        for (String replica : Processes.REPLICAS) {
            terminal.event(replica + " for Prometheus: " + processes.prometheusUrl(replica));
        }
        // The lease table exists only after a replica has started.
        poller.awaitUp(Processes.REPLICAS);
        awaitLeaderAfter(Leader.NONE, "the replicas to elect a leader");
    }

    private boolean killLeader() throws Exception {
        terminal.heading(
                "Act 2: the leader is killed (SIGKILL). While it starts again, a feed is down and a job goes on");
        Leader leader = database.leader();
        processes.kill(leader.replica());
        awaitFailover(leader, "killed (SIGKILL)");
        processes.start(List.of(leader.replica()), "again");
        boolean passed = work.interruptFeed();
        poller.awaitUp(List.of(leader.replica()));
        return passed;
    }

    private void freezeLeader() throws Exception {
        terminal.heading("Act 3: the leader is frozen (SIGSTOP) for longer than its ttl, and resumed (SIGCONT)");
        Leader leader = database.leader();
        String replica = leader.replica();
        processes.freeze(replica);
        awaitFailover(leader, "frozen (SIGSTOP)");
        processes.resume(replica);
        terminal.event(leader + ": is resumed (SIGCONT)");
        // On a busy machine, the replica can win a later epoch before the first poll.
        poller.await(
                replica + " to step down",
                () -> !client.isLeader(replica) || client.gauge(replica, "lease_epoch") > leader.epoch());
        terminal.event(leader + ": reports that it no longer leads");
    }

    private boolean shutDownLeader() throws Exception {
        terminal.heading("Act 4: the leader is shut down (SIGTERM), and lets a long job finish");
        Leader leader = work.shutDownDuringALongRun();
        measureFailover(leader, "shut down");
        poller.awaitExit(leader.replica());
        return work.checkLongRun(leader);
    }

    /** Prints the fault that was just injected, and waits for a successor. */
    private void awaitFailover(Leader old, String fault) throws Exception {
        terminal.event(old + ": is " + fault);
        measureFailover(old, fault);
    }

    /** Measures the time from now until a successor stores an order. */
    private void measureFailover(Leader old, String fault) throws Exception {
        long startNs = System.nanoTime();
        Leader successor = awaitLeaderAfter(old, "the standby to take over");
        String time = String.format(Locale.ROOT, "%.2f s", (System.nanoTime() - startNs) / 1e9);
        failovers.add(FAILOVER_ROW.formatted(fault, old, successor, time));
    }

    /** Waits until a leader with a higher epoch has stored an order. Prints each such leader when it appears. */
    private Leader awaitLeaderAfter(Leader old, String description) throws Exception {
        poller.await(description, () -> pollLeader(old));
        poller.await("the leader to store an order", () -> pollLeader(old) && database.ordersOf(announced.epoch()) > 0);
        terminal.event(announced + ": has stored its first order");
        return announced;
    }

    private boolean pollLeader(Leader old) throws SQLException {
        Leader leader = database.leader();
        if (leader.epoch() <= old.epoch()) {
            return false;
        }
        if (!leader.equals(announced)) {
            announced = leader;
            terminal.event(leader + ": leads");
        }
        return true;
    }

    private void runUndisturbed() throws Exception {
        poller.pause(options.calm());
        terminal.event("published " + database.published() + ", stored " + database.orders());
    }

    /** The publisher keeps running, so the count of lost messages covers those published before this call. */
    private boolean countOrders() throws Exception {
        long published = database.published();
        poller.await(
                "all published orders and payments to be stored",
                () -> database.lost("orders", published) + database.lost("payments", published) == 0);
        long duplicates = database.twice("orders");
        terminal.heading("Result of acts 1 to 4");
        row("orders published", published);
        row("orders lost", database.lost("orders", published));
        row("orders stored twice", duplicates);
        row("payments lost", database.lost("payments", published));
        terminal.heading(FAILOVER_ROW.formatted("failover", "from", "to", "next order after"));
        failovers.forEach(terminal::plain);
        terminal.heading(
                duplicates == 0
                        ? "Nothing was lost, and nothing was stored twice."
                        : "FAILED: orders were stored twice.");
        return duplicates == 0;
    }

    private void row(String name, long figure) {
        terminal.plain(String.format(Locale.ROOT, "  %-20s %d", name, figure));
    }

    private boolean shareFeeds() throws Exception {
        terminal.heading("Act 6: C, D and E share 12 feeds. One of them is killed, and started again");
        poller.awaitUp(Processes.READERS);
        awaitFeedsEach(4);
        String killed = Processes.READERS.get(1);
        processes.kill(killed);
        terminal.event(killed + " is killed (SIGKILL)");
        awaitFeedsEach(6);
        processes.start(List.of(killed), "again");
        poller.awaitUp(List.of(killed));
        awaitFeedsEach(4);
        long faulty = database.faultyFeeds();
        terminal.event("feeds with an entry that was lost or read twice: " + faulty);
        return faulty == 0;
    }

    private void awaitFeedsEach(int share) throws Exception {
        Map<String, Integer> expected = new TreeMap<>();
        Processes.READERS.stream().filter(processes::isUp).forEach(reader -> expected.put(reader, share));
        poller.await(
                "each instance to read " + share + " feeds",
                () -> database.readers().equals(expected));
        terminal.event("feeds by instance: " + expected);
    }
}
