package io.leasehold.internal.state;

import static io.leasehold.internal.state.StateSizeLimit.MAX_BYTES;
import static io.leasehold.internal.state.StateSizeLimit.MAX_KEYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualTime;
import io.leasehold.PassedSession;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Every store has the common limit. The one in memory has no other. */
@NullMarked
@Tag("slow")
class CommonSizeLimitTest {
    enum Limit {
        KEYS("100001 keys, and the limit is 100000"),
        BYTES("bytes, and the limit is 16777216");

        private final String message;

        Limit(String message) {
            this.message = message;
        }

        /** Entries that have room for this many further ones, such as {@code "b":"1"}. */
        Map<String, String> withRoomFor(int entries) {
            return this == BYTES
                    ? Map.of("a", "x".repeat((int) MAX_BYTES - 8 - 8 * entries))
                    : IntStream.range(0, MAX_KEYS - entries)
                            .mapToObj(String::valueOf)
                            .collect(Collectors.toMap(key -> key, key -> key));
        }
    }

    private final StateStore memory = MemoryStores.state();

    /** What another commit has added between the check of the next commit and its write. */
    private final AtomicReference<Map<String, String>> overtaking = new AtomicReference<>(Map.of());

    @AutoClose
    private final LeaderLease lease = new ManualTime()
            .lease(
                    LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build(),
                    MemoryStores.lease(),
                    new OvertakenStore());

    private FencedState lead() {
        lease.start();
        await().until(lease::isHeld);
        return (FencedState) lease.current().orElseThrow().state();
    }

    @ParameterizedTest
    @EnumSource
    void aFullStateRefusesOnlyWhatGrowsIt(Limit limit) {
        FencedState state = lead();
        state.commit(limit.withRoomFor(1));
        state.commit("b", "1");

        assertThatThrownBy(() -> state.commit("c", "1"))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContainingAll(limit.message, "Nothing was written");

        state.commit("b", "2");
        state.commit(Map.of("c", "3"), Set.of("b"));
        state.commitAlone(Map.of(ReservedEntries.PREFIX + "pause/*", "now"), Set.of());
        assertThat(memory.snapshot().get("c")).isEqualTo("3");
        assertThat(lease.status().stateFailure()).isNull();
        assertThatThrownBy(() -> state.commit("d", "1")).hasMessageContaining(limit.message);
    }

    @ParameterizedTest
    @EnumSource
    void concurrentCommitsDoNotPassTheLimitTogether(Limit limit) {
        FencedState state = lead();
        state.commit(limit.withRoomFor(1));

        overtaking.set(Map.of("b", "1"));
        assertThatThrownBy(() -> state.commit("c", "1")).hasMessageContaining(limit.message);

        state.commit(Map.of(), Set.of("b"));
        overtaking.set(Map.of("b", "1"));
        assertThatThrownBy(() -> state.joinWith(this::writeAtOnce, Map.of("c", "1"), Set.of()))
                .hasMessageContaining(limit.message);
        assertThat(memory.snapshot().get("c")).isNull();
    }

    private StateSession.Joined writeAtOnce(Duration unused, @Nullable UnaryOperator<Map<String, String>> change) {
        ((FencedState) lease.current().orElseThrow().state()).session.write(Objects.requireNonNull(change));
        return committed -> committed;
    }

    @ParameterizedTest
    @EnumSource
    void aStateThatIsAlreadyLargerKeepsGrowing(Limit limit) {
        FencedState state = lead();
        state.session.write(limit.withRoomFor(-1));

        state.commit("b", "1");
        state.checkCommit(Map.of("c", "1"), Set.of());

        assertThat(memory.snapshot().get("b")).isEqualTo("1");
    }

    @ParameterizedTest
    @EnumSource
    void aStateThatWasLargerGrowsAgainAfterACleanUp(Limit limit) {
        Map<String, String> large = limit.withRoomFor(-1);
        FencedState state = lead();
        state.session.write(large);
        state.commit(Map.of(), large.keySet());

        assertThat(state.entries()).isEmpty();
        assertThat(memory.snapshot()).containsOnlyKeys(StateSizeLimit.EXEMPT);
        state.commit(large);
        assertThat(state.entries().size()).isEqualTo(large.size());
    }

    @ParameterizedTest
    @EnumSource
    void theExportOfALargerStateCanBeImported(Limit limit) {
        FencedState unused = lead();
        Map<String, String> exported = limit.withRoomFor(-1);

        lease.replaceState(exported);

        assertThat(memory.snapshot().equals(exported)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void neitherACopyNorTheCheckpointOfCommittedRowsIsRefused(boolean isCopy) {
        FencedState state = lead();
        state.commit(Limit.KEYS.withRoomFor(0));

        if (isCopy) {
            state.commitCopy(Map.of("b", "1"), Set.of());
        } else {
            state.commitAfterTransaction(Map.of("b", "1"), Set.of());
        }

        assertThat(state.get("b")).contains("1");
    }

    private final class OvertakenStore implements StateStore {
        @Override
        public StateSession open(long epoch, String holder, String leaseId) {
            return new PassedSession(memory.open(epoch, holder, leaseId)) {
                @Override
                public void write(UnaryOperator<Map<String, String>> change) {
                    Map<String, String> other = Objects.requireNonNull(overtaking.getAndSet(Map.of()));
                    super.write(new StateChange(other, Set.of())::appliedTo);
                    super.write(change);
                }
            };
        }

        @Override
        public StateHead head() {
            return memory.head();
        }

        @Override
        public Map<String, String> snapshot() {
            return memory.snapshot();
        }

        @Override
        public String location() {
            return memory.location();
        }
    }
}
