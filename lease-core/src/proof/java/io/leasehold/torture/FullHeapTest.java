package io.leasehold.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A heap that is full for longer than a ttl, and free again, ends no election and leaves no former leader working. */
@Tag("processes")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("full")
class FullHeapTest {
    private static final Duration TTL = Duration.ofSeconds(2);
    private static final Duration FULL = TTL.multipliedBy(3);
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int ROUNDS = Integer.getInteger("leasehold.full-heap.rounds", Torture.orInSoak(2, 20));
    private static final String LEADS = FullHeapProgram.status(true, true);
    private static final String STANDS_BY = FullHeapProgram.status(false, false);

    @TempDir
    Path directory;

    /** A process that answers each line with one. */
    private record Contender(Process process, PrintStream commands, BufferedReader answers) implements AutoCloseable {
        static Contender start(ProgramCode code, Path directory) throws IOException {
            List<String> command = code.command(FullHeapProgram.class, List.of());
            command.addAll(List.of(directory.toString(), TTL.toString()));
            Process process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            return new Contender(
                    process,
                    new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8),
                    process.inputReader(StandardCharsets.UTF_8));
        }

        /** The answer that counts; what is logged comes before it. */
        String ask(String command) throws IOException {
            commands.println(command);
            for (String line = answers.readLine(); line != null; line = answers.readLine()) {
                if (line.startsWith("held ")) {
                    return line;
                }
            }
            throw new IOException("The process has ended");
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }

    @Test
    void exactlyOneProcessLeadsAndWorksAfterTheLeadersHeapWasFull() throws Exception {
        int takeovers = 0;
        ProgramCode code = new ProgramCode(directory.resolve("code"));
        try (Contender first = Contender.start(code, directory);
                Contender second = Contender.start(code, directory)) {
            Contender leader = awaitOneLeader(first, second);
            for (int round = 0; round < ROUNDS; round++) {
                String unused = leader.ask(FullHeapProgram.FILL + " " + FULL);
                Contender next = awaitOneLeader(first, second);
                takeovers += next.equals(leader) ? 0 : 1;
                leader = next;
            }
        }
        // How often the lease is lost depends on what the collector can free in time.
        System.out.printf("Full heap: %s rounds, %s takeovers%n", ROUNDS, takeovers);
    }

    /** Waits until one process leads and works, and the other does neither. */
    private static Contender awaitOneLeader(Contender first, Contender second)
            throws IOException, InterruptedException {
        long untilNs = System.nanoTime() + PATIENCE.toNanos();
        for (; ; ) {
            String one = first.ask(FullHeapProgram.STATUS);
            String other = second.ask(FullHeapProgram.STATUS);
            if (one.startsWith(LEADS) && other.startsWith(STANDS_BY)) {
                return first;
            }
            if (one.startsWith(STANDS_BY) && other.startsWith(LEADS)) {
                return second;
            }
            assertThat(untilNs - System.nanoTime())
                    .as("first: %s; second: %s", one, other)
                    .isPositive();
            TimeUnit.MILLISECONDS.sleep(20);
        }
    }
}
