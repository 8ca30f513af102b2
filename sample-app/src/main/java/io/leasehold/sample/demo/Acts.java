package io.leasehold.sample.demo;

import io.leasehold.sample.demo.Database.Leader;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The course of the demo: what is started, disturbed and ended. Used by one thread. */
final class Acts {
    private final Processes processes;
    private final Database database;
    private final Terminal terminal;
    private final DemoOptions options;
    private final Poller poller;
    private final List<String> handOvers = new ArrayList<>();

    Acts(Processes processes, Database database, Terminal terminal, DemoOptions options) {
        this.processes = processes;
        this.database = database;
        this.terminal = terminal;
        this.options = options;
        this.poller = new Poller(processes, options.timeout());
    }

    /** Plays all acts, with the backend running; returns whether all checks passed. */
    boolean play() throws Exception {
        terminal.heading("Act 1: a publisher and the replicas A and B start");
        processes.start(Processes.PUBLISHER);
        for (String replica : Processes.REPLICAS) {
            processes.start(replica);
            terminal.line(replica + " for Prometheus: " + processes.prometheusUrl(replica));
        }
        poller.until("one replica led and stored orders", () -> database.ordersOf(leader().epoch()) > 0);
        terminal.line(leader() + ": leads");
        rest();

        terminal.heading("Act 2: the leader is killed (SIGKILL), and started again");
        Leader killed = leader();
        processes.kill(killed.replica());
        awaitSuccessor("killed (SIGKILL)", killed);
        processes.start(killed.replica());
        poller.until(killed.replica() + " was up again", () -> processes.isUp(killed.replica()));
        rest();

        terminal.heading("Act 3: the leader is frozen (SIGSTOP) until past its ttl, and thawed (SIGCONT)");
        Leader frozen = leader();
        processes.freeze(frozen.replica());
        awaitSuccessor("frozen (SIGSTOP)", frozen);
        processes.thaw(frozen.replica());
        terminal.line(frozen + ": is thawed, and finds that it leads no more");
        rest();

        terminal.heading("Act 4: the leader is shut down in good order");
        Leader closed = leader();
        processes.close(closed.replica(), options.timeout());
        awaitSuccessor("shut down", closed);
        rest();
        boolean good = end();
        good &= new FailingReadsAct(processes, poller, terminal, options.ttl()).play();
        return shareFeeds() && good;
    }

    /** Work that all instances share. */
    private boolean shareFeeds() throws Exception {
        terminal.heading("Encore: three instances share 12 feeds. One is killed, and started again");
        for (String reader : Processes.READERS) {
            processes.start(reader);
        }
        awaitReaders(4, 4, 4);
        String killed = Processes.READERS.get(1);
        processes.kill(killed);
        awaitReaders(6, 6);
        processes.start(killed);
        awaitReaders(4, 4, 4);
        long wrong = database.faultyFeeds();
        terminal.line("Feeds with an entry that was lost or read twice: " + wrong);
        return wrong == 0;
    }

    private void awaitReaders(Integer... feeds) throws Exception {
        poller.until(
                "the feeds were shared " + List.of(feeds),
                () -> List.copyOf(database.readers().values()).equals(List.of(feeds)));
        terminal.line("Feeds by instance: " + database.readers());
    }

    private Leader leader() throws SQLException {
        return database.leader();
    }

    private boolean hasSuccessor(Leader old) throws SQLException {
        Leader now = leader();
        return now.epoch() > old.epoch() && database.ordersOf(now.epoch()) > 0;
    }

    private void awaitSuccessor(String disturbance, Leader old) throws Exception {
        long beganNs = System.nanoTime();
        poller.until("another replica led and stored orders", () -> hasSuccessor(old));
        double seconds = (System.nanoTime() - beganNs) / 1e9;
        terminal.line(old + ": was " + disturbance);
        terminal.line(leader() + ": leads, and has stored the next order");
        handOvers.add(String.format(Locale.ROOT, "  %-20s %-12s %-12s %8.2f s", disturbance, old, leader(), seconds));
    }

    private void rest() throws Exception {
        long untilNs = System.nanoTime() + options.calm().toNanos();
        poller.until("some time had passed", () -> System.nanoTime() - untilNs > 0);
        terminal.line("published " + database.published() + ", stored " + database.orders());
    }

    /** What is published while the processes end is not counted. */
    private boolean end() throws Exception {
        terminal.heading("End: the leader catches up");
        long published = database.published();
        poller.until("everything that was published was stored", () -> lost(published) == 0);
        terminal.heading("Result");
        row("orders published", published);
        row("orders lost", database.lost("orders", published));
        row("orders stored twice", database.ordersTwice());
        row("payments lost", database.lost("payments", published));
        terminal.plain("");
        terminal.plain("  hand-over            from         to           next order after");
        handOvers.forEach(terminal::plain);
        terminal.plain("");
        boolean good = database.ordersTwice() == 0;
        terminal.plain(good ? "Nothing was lost, and nothing was stored twice." : "The run is not good.");
        return good;
    }

    private long lost(long upTo) throws SQLException {
        return database.lost("orders", upTo) + database.lost("payments", upTo);
    }

    private void row(String name, long figure) {
        terminal.plain(String.format(Locale.ROOT, "  %-20s %d", name, figure));
    }
}
