package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.NeedsInodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a holder does when its lease was tampered with, or is not where it was. */
class ContestedLeaseTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration RENEW = Duration.ofSeconds(2);
    private static final Duration RETRY = Duration.ofMillis(200);

    @TempDir
    Path parent;

    private final ManualClock clock = new ManualClock();
    private LeaseDirectory directory;
    private Contender holder;

    @BeforeEach
    void acquire() {
        directory = new LeaseDirectory(parent.resolve("lease"));
        LeaseSettings settings = LeaseSettings.builder("orders")
                .ttl(TTL)
                .renewInterval(RENEW)
                .drainTimeout(Duration.ZERO)
                .retryDelay(RETRY)
                .build();
        holder = new Contender("holder", settings, directory.store(), null, clock);
        holder.pass(RENEW);
        assertThat(holder.isHeld()).isTrue();
    }

    @Test
    void anOwnFileThatWasDeletedIsWrittenAgain() {
        directory.delete(directory.file(1));
        holder.pass(RENEW.plus(RETRY));
        assertThat(directory.read(1)).contains("\"holder\":\"holder\"");
        assertThat(holder.status().sinceConfirmed()).isZero();
        assertThat(holder.calls).containsExactly("acquired 1");
    }

    @Test
    void anOwnFileThatWasGarbledIsWrittenAgain() {
        directory.write(1, "not json");
        holder.pass(RENEW.plus(RETRY));
        assertThat(directory.read(1)).contains("\"holder\":\"holder\"");
        assertThat(holder.calls).containsExactly("acquired 1");
    }

    @Test
    void anothersBytesInTheOwnFileSupersede() {
        String anothers = directory.write(1, 5, "PT10S", "2026-01-01T00:00:30Z", false);
        holder.pass(RENEW);
        assertThat(holder.calls).containsExactly("acquired 1", "surrendered 1 SUPERSEDED");
        assertThat(directory.read(1)).isEqualTo(anothers);
    }

    @Test
    void aHigherEpochThatAppearsWhileTheRenewIsWrittenSupersedes() {
        holder.store.beforeWrite = () -> directory.write(2, 0, "PT10S", "2026-01-01T00:00:30Z", false);
        holder.pass(RENEW);
        assertThat(holder.calls).containsExactly("acquired 1", "surrendered 1 SUPERSEDED");
        assertThat(holder.isHeld()).isFalse();
    }

    @Test
    void aHigherEpochThatCannotBeUnderstoodSupersedes() {
        directory.write(2, "");
        holder.pass(RENEW);
        assertThat(holder.calls).containsExactly("acquired 1", "surrendered 1 SUPERSEDED");
    }

    @Test
    void nothingIsWrittenIntoADirectoryThatReplacedTheOwn() throws IOException {
        Files.move(directory.path, parent.resolve("moved"));
        Contender other = new Contender(
                "other", LeaseSettings.builder("orders").ttl(TTL).build(), directory.store(), null, new ManualClock());
        other.settle();
        other.election.close();
        other.settle();
        directory.deleteEpochs();

        holder.pass(TTL);
        assertThat(directory.file(1)).doesNotExist();
        assertThat(holder.calls).containsExactly("acquired 1", "surrendered 1 EXPIRED");
    }

    @Test
    void anotherDirectoryIsRefusedWithBothIdsUntilThatIsConfirmed() throws IOException {
        String marker = Files.readString(directory.marker());
        String id = marker.replaceAll(".*\"id\":\"([^\"]+)\".*", "$1");
        Files.writeString(directory.marker(), marker.replace(id, "another-id"));
        holder.pass(TTL);
        assertThat(holder.isHeld()).isFalse();
        directory.deleteEpochs();
        holder.pass(TTL.multipliedBy(3));
        assertThat(holder.isHeld()).isFalse();
        assertThat(holder.status().reachable()).isFalse();
        assertThat(holder.status().lastFailure()).contains(id, "another-id", "write " + marker);

        Files.writeString(directory.marker(), marker);
        holder.pass(TTL.plus(RETRY));
        assertThat(holder.lease().epoch()).isEqualTo(2);
    }

    @Test
    @NeedsInodes
    void aDirectoryThatIsEmptiedUnderItsHolderIsFilledAgain() {
        directory.deleteEpochs();
        directory.delete(directory.marker());
        holder.pass(TTL.multipliedBy(3));
        assertThat(holder.lease().epoch()).isEqualTo(1);
        assertThat(directory.marker()).exists();
        assertThat(directory.file(1)).exists();
    }

    @Test
    void aDirectoryThatIsGoneIsRefusedAndNotCreatedAgain() {
        directory.deleteAll();
        holder.pass(TTL.multipliedBy(3));
        assertThat(holder.isHeld()).isFalse();
        assertThat(directory.path).doesNotExist();
    }
}
