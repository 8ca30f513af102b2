package io.leasehold.sample.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "The demo needs a POSIX shell")
class PollerTest {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final AtomicLong seconds = new AtomicLong();
    private final DemoDirectory directory;
    private final Processes processes;
    private final Poller poller;

    /** A process that never gets ready by itself. As the publisher, it exits at once. */
    static final class Child {
        private Child() {}

        public static void main(String[] args) throws IOException {
            if (!args[0].equals(Processes.PUBLISHER)) {
                System.in.transferTo(System.out);
            }
        }
    }

    PollerTest(@TempDir Path path) throws IOException {
        LongSupplier clockNs = () -> TimeUnit.SECONDS.toNanos(seconds.get());
        Terminal terminal = new Terminal(new PrintStream(output, true, UTF_8), clockNs);
        directory = new DemoDirectory(path);
        processes = new Processes(directory, DemoOptions.parse(), Child.class, terminal);
        poller = new Poller(processes, terminal, Duration.ofMinutes(1), clockNs);
    }

    @AfterEach
    void killProcesses() {
        processes.killAll();
    }

    @Test
    void aLongWaitPrintsProgress() throws Exception {
        poller.await("a leader", () -> seconds.addAndGet(5) == 25);

        assertThat(output.toString(UTF_8).lines())
                .containsExactly("    10.0 s  ... waiting for a leader", "    20.0 s  ... waiting for a leader");
    }

    @Test
    void theTimeoutBeginsWhenAllProcessesAreUpAndNamesTheOption() throws Exception {
        processes.start(List.of("A"), "slowly");

        assertThatThrownBy(() -> poller.await("a leader", () -> {
                    if (seconds.addAndGet(50) == 500) {
                        Files.createFile(directory.readyFile("A"));
                    }
                    return false;
                }))
                .hasMessageContainingAll("after 60 s waiting for a leader", "--patience");
        assertThat(seconds).hasValue(600);
    }

    @Test
    void aStartThatNeverEndsIsReportedInsteadOfTheMissingTable() throws Exception {
        processes.start(List.of("A"), "in vain");

        assertThatThrownBy(() -> poller.await("a leader", () -> {
                    seconds.addAndGet(100);
                    throw new SQLException("Table not found");
                }))
                .hasMessageContainingAll("after 600 s waiting for A to start", "--patience")
                .hasNoCause();
    }

    @Test
    void aProcessThatDiesEndsTheWaitWithoutATimeout() throws Exception {
        processes.start(List.of("A", Processes.PUBLISHER), "together");

        assertThatThrownBy(() -> poller.awaitUp(List.of("A")))
                .hasMessageContainingAll(
                        "publisher exited unexpectedly",
                        directory.log(Processes.PUBLISHER).toString());
    }
}
