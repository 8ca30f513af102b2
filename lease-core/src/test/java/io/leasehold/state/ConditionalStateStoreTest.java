package io.leasehold.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.store.StateVersion;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ConditionalStateStoreTest {
    private @Nullable StateRecord current;
    private int attempts;
    private Runnable beforeWrite = () -> {};

    private final ConditionalStateStore store = new ConditionalStateStore() {
        @Override
        protected @Nullable StateRecord read() {
            return current;
        }

        @Override
        protected boolean write(@Nullable StateRecord expected, StateRecord next) {
            beforeWrite.run();
            StateRecord now = current;
            boolean asExpected = Objects.equals(now, expected);
            if (asExpected) {
                current = next;
            }
            return asExpected;
        }

        @Override
        public String location() {
            return "a test";
        }
    };

    /** The holder of epoch 1 commits between each look of another and its write, so many times. */
    private void commitBetween(int times) {
        beforeWrite = () -> {
            if (attempts++ < times) {
                current = new StateRecord("lease", "old", 1, attempts, Map.of("orders", "" + attempts));
            }
        };
    }

    @Test
    void aHolderThatCommitsWithoutAPauseIsSealedAllTheSame() {
        commitBetween(50);
        assertThat(store.open(2, "new", "lease").entries()).isEqualTo(Map.of("orders", "50"));
    }

    @Test
    void aStateThatIsGoneOrHasGoneBackIsWrittenAgainByItsLeader() {
        StateSession session = store.open(5, "a", "lease");
        session.write(Map.of("orders", "16"));
        StateRecord older = current;
        session.write(Map.of("orders", "17"));
        for (StateRecord found : Arrays.asList(null, older)) {
            current = found;
            session.verify();
            assertThat(store.snapshot()).isEqualTo(Map.of("orders", "17"));
            assertThat(store.head().newest()).isEqualTo(session.version());
            current = found;
            session.write(Map.of("orders", "17"));
            assertThat(store.snapshot()).isEqualTo(Map.of("orders", "17"));
        }
    }

    @Test
    void anExternallyChangedStateIsKeptAndFencesItsLeader() {
        StateSession session = store.open(5, "a", "lease");
        StateVersion version = session.version();
        current = new StateRecord("lease", "a", 5, version.sequence(), Map.of("orders", "16"));
        for (ThrowingCallable call :
                List.<ThrowingCallable>of(session::verify, () -> session.write(Map.of("orders", "18")))) {
            assertThatThrownBy(call)
                    .isInstanceOfSatisfying(
                            StateFenceException.class,
                            e -> assertThat(e.isForeignChange()).isTrue());
        }
        assertThat(store.open(6, "b", "lease").entries()).isEqualTo(Map.of("orders", "16"));
    }

    @Test
    void anOpenFailsWithAStoreErrorIfEveryWriteIsRefused() {
        commitBetween(Integer.MAX_VALUE);
        assertThatThrownBy(() -> store.open(2, "new", "lease"))
                .isExactlyInstanceOf(StateStoreException.class)
                .hasMessageContaining("repeatedly refused a write");
    }
}
