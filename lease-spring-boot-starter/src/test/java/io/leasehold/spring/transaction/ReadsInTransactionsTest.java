package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.leasehold.state.LeaderState;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@NullMarked
@Tag("slow")
class ReadsInTransactionsTest {
    private static final int KEYS = 10_000;

    private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

    static Map<String, String> entries(String prefix, int keys) {
        return IntStream.range(0, keys).boxed().collect(Collectors.toMap(key -> prefix + key, String::valueOf));
    }

    private static long allocatedBy(Runnable work) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        work.run();
        long before = threads.getCurrentThreadAllocatedBytes();
        work.run();
        return threads.getCurrentThreadAllocatedBytes() - before;
    }

    @Test
    void aReadCopiesNeitherTheStateNorTheChangesOfItsTransaction() {
        lead(runner(url), leader -> {
            LeaderState state = leader.state();
            state.commit(entries("old", KEYS));

            leader.inTransaction(() -> {
                state.commit(entries("new", KEYS), Set.of("old1"));

                assertThat(state.get("old1")).isEmpty();
                assertThat(state.get("old2")).contains("2");
                assertThat(state.get("new3", Long.class)).contains(3L);
                assertThat(allocatedBy(() -> state.get("old2"))).isLessThan(KEYS);
            });
        });
    }

    @Test
    void theEntriesDoNotChangeWhileTheirReaderCommits() {
        lead(runner(url), leader -> {
            LeaderState state = leader.state();
            state.commit(entries("old", 3));

            leader.inTransaction(() -> {
                Map<String, String> unchanged = state.entries();
                state.commit(entries("new", 3));
                state.entries().keySet().forEach(state::remove);

                assertThat(unchanged).isEqualTo(entries("old", 3));
            });

            assertThat(leader.storedState()).isEmpty();
        });
    }
}
