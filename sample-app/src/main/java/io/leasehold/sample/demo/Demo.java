package io.leasehold.sample.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;

/** Runs the sample as real processes, injects faults, and counts the rows in the database. */
public final class Demo {
    private enum Stage {
        RUNNING,
        /** The JVM began to shut down during the acts. */
        INTERRUPTED,
        PASSED,
        /** A check failed, or the demo could not finish. */
        FAILED
    }

    private static final int EXIT_PASSED = 0;
    private static final int EXIT_FAILED = 1;
    private static final int EXIT_UNFINISHED = 2;

    private final DemoOptions options;
    private final Class<?> application;
    private final Terminal terminal;
    private volatile Stage stage = Stage.RUNNING;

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
     *     demo could not finish
     */
    public static int run(String[] args, Class<?> application, PrintStream out) {
        Terminal terminal = new Terminal(out, System::nanoTime);
        if (System.getProperty("os.name").startsWith("Windows")) {
            terminal.plain("The demo freezes processes with SIGSTOP, which Windows does not have. "
                    + "Run it on Linux, or try the quickstart in sample-app/README.md.");
            return EXIT_UNFINISHED;
        }
        DemoOptions options;
        try {
            options = DemoOptions.parse(args);
        } catch (IllegalArgumentException e) {
            terminal.plain(e.getMessage() + System.lineSeparator() + DemoOptions.USAGE);
            return EXIT_UNFINISHED;
        }
        return new Demo(options, application, terminal).run();
    }

    private int run() {
        try {
            DemoDirectory directory = DemoDirectory.create();
            Processes processes = new Processes(directory, options, application, terminal);
            Thread shutdownHook = new Thread(() -> cleanUp(processes, directory), "demo-clean-up");
            Runtime.getRuntime().addShutdownHook(shutdownHook);
            return playToTheEnd(processes);
        } catch (IOException e) {
            throw new UncheckedIOException("The demo cannot create its temporary files", e);
        }
    }

    private int playToTheEnd(Processes processes) {
        boolean passed = false;
        try {
            passed = play(processes);
            return passed ? EXIT_PASSED : EXIT_FAILED;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return EXIT_UNFINISHED;
        } catch (Exception e) {
            if (stage != Stage.INTERRUPTED) {
                terminal.heading("The demo could not finish: " + e.getMessage());
                // The text of an H2 exception continues with the server's stack trace.
                Optional.ofNullable(e.getCause())
                        .flatMap(cause -> cause.toString().lines().findFirst())
                        .ifPresent(cause -> terminal.plain("Cause: " + cause));
            }
            return EXIT_UNFINISHED;
        } finally {
            if (stage == Stage.RUNNING) {
                stage = passed ? Stage.PASSED : Stage.FAILED;
            }
        }
    }

    private boolean play(Processes processes) throws Exception {
        terminal.plain("""
                Starts a message broker with a database, a publisher of orders, and two replicas, each in its own process.
                The leader stores the orders. It is killed, frozen and shut down, and each time the standby takes over.""");
        terminal.plain("Watch it live: " + new LivePage(processes.leaseUrls()).url());
        Poller poller = new Poller(processes, terminal, options.timeout(), System::nanoTime);
        processes.start(List.of(Processes.BACKEND), "with the broker and the database");
        poller.awaitUp(List.of(Processes.BACKEND));
        try (Database database = Database.open(processes.databaseUrl())) {
            return new Acts(processes, database, poller, terminal, options).play();
        }
    }

    /** Runs when the JVM shuts down. Keeps the logs only if the run failed. */
    private void cleanUp(Processes processes, DemoDirectory directory) {
        if (stage == Stage.RUNNING) {
            stage = Stage.INTERRUPTED;
        }
        processes.killAll();
        if (stage == Stage.FAILED) {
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
