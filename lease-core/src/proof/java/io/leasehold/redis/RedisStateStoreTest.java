package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.SteppedLeases;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.ConditionalStateContract;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.LeaderState;
import io.leasehold.state.PartitionStateContract;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreContract;
import io.leasehold.state.StateStoreRaceContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("servers")
class RedisStateStoreTest {
    @RegisterExtension
    final RedisHandles handles = new RedisHandles();

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    @Test
    void aStatePastTheLimitIsRefused() {
        LeaderState state = time.start(MemoryStores.lease(), handles.state()).state();

        assertThatThrownBy(() -> state.commit("a", "x".repeat(64 << 20)))
                .hasMessageContaining("at most 67108864. Nothing was written");
        assertThat(handles.state().snapshot()).isEmpty();
    }

    @Nested
    class Contract extends StateStoreContract {
        @Override
        protected StateStore newHandle() {
            return handles.state();
        }
    }

    @Nested
    class Condition extends ConditionalStateContract {
        @Override
        protected ConditionalStateStore newHandle() {
            return handles.state();
        }
    }

    @Nested
    class Races extends StateStoreRaceContract {
        @Override
        protected StateStore newHandle() {
            return handles.state();
        }
    }

    @Nested
    class Partitions extends PartitionStateContract {
        @Override
        protected StateStore firstMember() {
            return handles.open().state(handles.name() + "-0");
        }

        @Override
        protected void deleteFirstMember() {
            RedisServer.shared().command("DEL", "lease:{" + handles.name() + "-0}:state");
        }
    }
}
