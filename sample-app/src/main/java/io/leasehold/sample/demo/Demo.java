package io.leasehold.sample.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.util.Optional;

/** Runs the sample as real processes, disturbs them, and counts what is in the database. */
public final class Demo {
    private enum Stage {
        /** The acts are on. */
        PLAYING,
        /** This process is told to end while they are. */
        INTERRUPTED,
        /** The verdict is good. */
        GOOD,
        /** The verdict is not, or there is none. */
        NOT_GOOD
    }

    private static final long POLL_MS = 100;
    private static final int GOOD = 0;
    private static final int NOT_GOOD = 1;
    private static final int NOT_CARRIED_OUT = 2;

    private final DemoOptions options;
    private final Class<?> application;
    private final Terminal terminal;
    private volatile Stage stage = Stage.PLAYING;

    private Demo(DemoOptions options, Class<?> application, Terminal terminal) {
        this.options = options;
        this.application = application;
        this.terminal = terminal;
    }

    /**
     * Runs the demo. Its processes do not outlive it.
     *
     * @param args the options
     * @param application the main class, whose jar or class path the processes run with
     * @param out where to print
     * @return the exit status: 0 when all checks passed, 1 when one failed, 2 when the
     *     demo could not be carried out
     */
    public static int run(String[] args, Class<?> application, PrintStream out) {
        Terminal terminal = new Terminal(out);
        if (System.getProperty("os.name").startsWith("Windows")) {
            terminal.plain("The demo freezes processes with SIGSTOP, which Windows does not have. Use Linux or macOS.");
            return NOT_CARRIED_OUT;
        }
        DemoOptions options;
        try {
            options = DemoOptions.parse(args);
        } catch (IllegalArgumentException e) {
            terminal.plain(e.getMessage() + System.lineSeparator() + DemoOptions.USAGE);
            return NOT_CARRIED_OUT;
        }
        return new Demo(options, application, terminal).run();
    }

    private int run() {
        try {
            DemoDirectory directory = DemoDirectory.create();
            Processes processes = new Processes(directory, options, application);
            Thread atTheEnd = new Thread(() -> cleanUp(processes, directory), "demo-clean-up");
            Runtime.getRuntime().addShutdownHook(atTheEnd);
            return playToTheEnd(processes);
        } catch (IOException e) {
            throw new UncheckedIOException("The demo cannot keep its files", e);
        }
    }

    private int playToTheEnd(Processes processes) {
        boolean good = false;
        try {
            good = play(processes);
            return good ? GOOD : NOT_GOOD;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return NOT_CARRIED_OUT;
        } catch (Exception e) {
            if (stage != Stage.INTERRUPTED) {
                terminal.heading("The demo could not be carried out: " + e.getMessage());
                Optional.ofNullable(e.getCause()).ifPresent(cause -> terminal.plain("Cause: " + cause));
            }
            return NOT_CARRIED_OUT;
        } finally {
            if (stage == Stage.PLAYING) {
                stage = good ? Stage.GOOD : Stage.NOT_GOOD;
            }
        }
    }

    private boolean play(Processes processes) throws Exception {
        terminal.plain("""
                Starts a message broker with a database, a publisher of orders, and two replicas, each as a process of its own.
                The leader stores the orders. It is killed, frozen and shut down; each time the other instance takes over.""");
        terminal.plain("Watch it live: " + new LivePage(processes.leaseUrls()).url());
        processes.start(Processes.BACKEND);
        try (Database database = connect(processes)) {
            return new Acts(processes, database, terminal, options).play();
        }
    }

    private Database connect(Processes processes) throws InterruptedException {
        long beganNs = System.nanoTime();
        for (; ; ) {
            processes.requireAlive();
            try {
                return Database.open(processes.databaseUrl());
            } catch (SQLException e) {
                if (System.nanoTime() - beganNs > options.timeout().toNanos()) {
                    throw new IllegalStateException("The database can't be reached", e);
                }
                Thread.sleep(POLL_MS);
            }
        }
    }

    /** Runs when the demo ends, and when it is interrupted, whose run nobody needs any more. */
    private void cleanUp(Processes processes, DemoDirectory directory) {
        if (stage == Stage.PLAYING) {
            stage = Stage.INTERRUPTED;
        }
        processes.killAll();
        if (stage == Stage.NOT_GOOD) {
            terminal.plain("The logs of the run are in " + directory.path());
            return;
        }
        try {
            directory.delete();
        } catch (IOException e) {
            terminal.plain("The temporary directory " + directory.path() + " could not be deleted: " + e.getMessage());
        }
    }
}
