package io.leasehold.sample.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "The demo needs a POSIX shell")
class PollerTest {
    @Test
    void aLongWaitPrintsProgress(@TempDir Path directory) throws Exception {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        AtomicLong seconds = new AtomicLong();
        Terminal terminal =
                new Terminal(new PrintStream(output, true, UTF_8), () -> TimeUnit.SECONDS.toNanos(seconds.get()));
        Processes processes = new Processes(new DemoDirectory(directory), DemoOptions.parse(), getClass(), terminal);

        new Poller(processes, terminal, Duration.ofMinutes(1)).await("a leader", () -> seconds.incrementAndGet() == 5);

        assertThat(output.toString(UTF_8).lines())
                .containsExactly("     2.0 s  ... waiting for a leader", "     4.0 s  ... waiting for a leader");
    }
}
