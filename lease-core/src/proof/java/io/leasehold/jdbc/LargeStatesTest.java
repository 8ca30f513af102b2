package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The size limit of the state on real databases. */
@Tag("servers")
@Tag("full")
class LargeStatesTest {
    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    /** Quotes are what MySQL's drivers have to escape. */
    @ParameterizedTest
    @CsvSource({"POSTGRESQL,16777216", "MARIADB,8380416", "MYSQL_8,16777216"})
    void aStateAtTheLimitCanBeReplacedAndALargerOneIsRefused(TestDatabase database, int limit) {
        StateStore states = new JdbcStores(database.pool(), TestDatabase.PATIENT).state(TestDatabase.newName());
        LeaderLease lease = time.start(MemoryStores.lease(), states);
        LeaderState state = lease.state();
        String largest = "'".repeat(limit - "{'a':''}".length());

        state.commit("a", largest);
        state.commit(Map.of("b", largest), Set.of("a"));

        assertThatThrownBy(() -> state.commit("b", largest + "x"))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining("at most " + limit + ". Nothing was written")
                .hasMessageNotContaining("unknown");
        assertThatThrownBy(() -> lease.replaceState(Map.of("b", largest + "x")))
                .hasMessageContaining("Nothing was written");
        state.commit("b", "1");
        assertThat(states.snapshot()).isEqualTo(Map.of("b", "1"));
    }
}
