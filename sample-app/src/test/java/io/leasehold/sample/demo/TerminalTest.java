package io.leasehold.sample.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class TerminalTest {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final AtomicLong clockNs = new AtomicLong();
    private final Terminal terminal = new Terminal(new PrintStream(output, true, UTF_8), clockNs::get);

    @Test
    void progressIsPrintedAfterTenSecondsWithoutOutput() {
        pollFor(25);
        terminal.event("A is up");
        pollFor(10);

        assertThat(output.toString(UTF_8).lines())
                .containsExactly(
                        "    10.0 s  ... waiting",
                        "    20.0 s  ... waiting",
                        "    25.0 s  A is up",
                        "    35.0 s  ... waiting");
    }

    private void pollFor(int seconds) {
        for (int i = 0; i < seconds * 10; i++) {
            clockNs.addAndGet(TimeUnit.MILLISECONDS.toNanos(100));
            terminal.progress("waiting");
        }
    }
}
