package io.leasehold.spring.autoconfigure.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** A startup check without a result is repeated. */
@ExtendWith(OutputCaptureExtension.class)
class StartupChecksTest {
    private final Queue<Runnable> retries = new ArrayDeque<>();
    private final AtomicInteger attempts = new AtomicInteger();
    private final StartupChecks checks = new StartupChecks(Duration.ofHours(1), retries::add);

    private void failTwice() throws LeaseStoreException {
        if (attempts.incrementAndGet() <= 2) {
            throw new LeaseStoreException("The server is down");
        }
    }

    @Test
    void aCheckThatTimedOutIsRepeated(CapturedOutput output) {
        Thread test = Thread.currentThread();
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        new StartupChecks(Duration.ZERO, retries::add).run(List.of(() -> {
            if (Thread.currentThread().equals(test)) {
                throw new LeaseConfigurationException("There is no table.", "Create it.");
            }
            answer.join();
        }));
        answer.complete(true);
        retries.remove().run();
        assertThat(output).containsPattern("ERROR.*There is no table. Create it.");
        assertThat(retries).isEmpty();
    }

    @Test
    void theCauseBehindATimeoutIsLoggedOnce(CapturedOutput output) {
        Thread test = Thread.currentThread();
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        new StartupChecks(Duration.ZERO, retries::add).run(List.of(() -> {
            if (Thread.currentThread().equals(test)) {
                throw new LeaseStoreException("The certificate has expired");
            }
            answer.join();
        }));
        answer.complete(true);
        retries.remove().run();
        retries.remove().run();
        assertThat(output.getAll().lines().filter(line -> line.matches(".*WARN.*can't be used yet.*")))
                .satisfiesExactly(
                        first -> assertThat(first).contains("no result within"),
                        second -> assertThat(second).contains("The certificate has expired"));
    }

    @Test
    void eachCheckRunsUntilItPasses() {
        List<String> passed = new ArrayList<>();
        checks.run(List.of(() -> passed.add("first"), this::failTwice, () -> passed.add("last")));
        retries.remove().run();
        retries.remove().run();
        assertThat(passed).containsExactly("first", "last");
        assertThat(attempts).hasValue(3);
        assertThat(retries).isEmpty();
    }

    @Test
    void aPausePutsTheRetriesOff() {
        checks.run(List.of(this::failTwice));

        checks.setPaused(true);
        retries.remove().run();
        assertThat(attempts).hasValue(1);

        checks.setPaused(false);
        retries.remove().run();
        assertThat(attempts).hasValue(2);
    }

    @Test
    void closingEndsTheRetries() {
        checks.run(List.of(this::failTwice));
        checks.close();
        retries.remove().run();
        assertThat(attempts).hasValue(1);
        assertThat(retries).isEmpty();
    }
}
