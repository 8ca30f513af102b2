package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rometools.rome.feed.synd.SyndEntry;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.SteppedLeader;
import io.leasehold.spring.support.SteppedLeader.Stop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.FileSystemResource;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.feed.inbound.FeedEntryMessageSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;

/** Instances that share a feed's metadata store. */
@NullMarked
class FeedEntriesTest {
    private final List<String> handled = new CopyOnWriteArrayList<>();

    @AutoClose
    private final Hold hold = new Hold(1);

    @AutoClose("shutdown")
    private final EmbeddedDatabase database = Flows.newDatabase();

    @TempDir
    private Path directory;

    /** Each entry's title is its index. */
    private void publishOnDays(int... days) throws IOException {
        String entries = IntStream.range(0, days.length)
                .mapToObj(index -> "<entry><title>%d</title><updated>2026-01-%02dT00:00:00Z</updated></entry>"
                        .formatted(index, days[index]))
                .collect(Collectors.joining("", "<feed xmlns='http://www.w3.org/2005/Atom'>", "</feed>"));
        Files.move(
                Files.writeString(directory.resolve("next"), entries),
                directory.resolve("feed"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private SteppedLeader lead() {
        var source = new FeedEntryMessageSource(new FileSystemResource(directory.resolve("feed")), "news");
        source.setMetadataStore(Flows.sharedStore(database));
        return Flows.lead(source, Pollers.fixedDelay(5), entry -> {
            hold.pass();
            handled.add(((SyndEntry) entry).getTitle());
        });
    }

    @Test
    void anInstanceContinuesAfterTheEntriesThatAnotherHasHandled() throws IOException {
        publishOnDays(1, 2, 3);
        try (SteppedLeader first = lead()) {
            Flows.stopDuring(hold, first, Stop.PAUSE);
            try (SteppedLeader _ = lead()) {
                await().until(() -> handled.contains("2"));
            }
            publishOnDays(1, 2, 3, 4);

            first.bean(LeaderLifecycle.class).resume("orders");

            await().until(() -> handled.contains("3"));
            assertThat(handled).containsExactly("0", "1", "2", "3");
        }
    }

    @Test
    void theSuccessorSkipsNoEntryWithTheSameTimeAsTheLastOne() throws IOException {
        publishOnDays(1, 1, 1, 2);
        try (SteppedLeader first = lead()) {
            Flows.stopDuring(hold, first, Stop.SHUTDOWN);
        }

        try (SteppedLeader _ = lead()) {
            await().untilAsserted(() -> assertThat(handled).containsExactly("0", "0", "1", "2", "3"));
        }
    }

    @Test
    void aPauseRepeatsNoEntryWithTheSameTime() throws IOException {
        publishOnDays(1, 1, 1, 2);
        try (SteppedLeader leader = lead()) {
            Flows.stopDuring(hold, leader, Stop.PAUSE);

            leader.bean(LeaderLifecycle.class).resume("orders");

            await().untilAsserted(() -> assertThat(handled).containsExactly("0", "1", "2", "3"));
        }
    }
}
