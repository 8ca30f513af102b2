package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tries every order of a leader's two transactions, its plain commit, and a takeover. A transaction stores either both
 * its row and its entry in the state, or neither. It stores neither if it ends after the successor has opened the
 * state.
 */
@Tag("slow")
class TransactionOrdersTest {
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final HikariDataSource POOL = TestDatabase.H2_MEMORY.pool();

    /** A step of a transaction, the leader or the successor. */
    private enum Step {
        FIRST_BEGINS,
        FIRST_JOINS,
        FIRST_ENDS,
        SECOND_BEGINS,
        SECOND_JOINS,
        SECOND_ENDS,
        LEADER_COMMITS,
        SUCCESSOR_OPENS;

        /** Whether the step that has to precede this one is done. */
        boolean mayFollow(Set<Step> done) {
            return switch (this) {
                case FIRST_JOINS -> done.contains(FIRST_BEGINS);
                case FIRST_ENDS -> done.contains(FIRST_JOINS);
                case SECOND_JOINS -> done.contains(SECOND_BEGINS);
                case SECOND_ENDS -> done.contains(SECOND_JOINS);
                default -> true;
            };
        }

        /** These wait in the database while a transaction has locked the state, and so come after it. */
        boolean needsTheLock() {
            return this == FIRST_JOINS || this == SECOND_JOINS || this == LEADER_COMMITS || this == SUCCESSOR_OPENS;
        }
    }

    /** How the first transaction ends. */
    private enum Ending {
        COMMITTED,
        ROLLED_BACK,
        /** Committed, and the answer was lost. */
        UNKNOWN
    }

    @BeforeAll
    static void createTable() throws SQLException {
        TestDatabase.H2_MEMORY.execute("create table if not exists ordered_work (name varchar(100), id varchar(10))");
    }

    private static void orders(List<Step> done, boolean locked, List<List<Step>> found) {
        if (done.size() == Step.values().length) {
            found.add(List.copyOf(done));
            return;
        }
        Set<Step> before = done.isEmpty() ? EnumSet.noneOf(Step.class) : EnumSet.copyOf(done);
        for (Step step : Step.values()) {
            if (!before.contains(step) && step.mayFollow(before) && !(locked && step.needsTheLock())) {
                boolean joins = step == Step.FIRST_JOINS || step == Step.SECOND_JOINS;
                boolean ends = step == Step.FIRST_ENDS || step == Step.SECOND_ENDS;
                // A transaction that meets its successor is rolled back at once.
                boolean lockedNow = joins ? !before.contains(Step.SUCCESSOR_OPENS) : locked && !ends;
                done.add(step);
                orders(done, lockedNow, found);
                done.remove(done.size() - 1);
            }
        }
    }

    /** One transaction of the leader. */
    private static final class Transaction {
        private final String name;
        private final String id;
        private final StateSession session;
        private final Connection connection;
        private StateSession.Joined joined = committed -> committed;
        private boolean refused;

        Transaction(String name, String id, StateSession session) throws SQLException {
            this.name = name;
            this.id = id;
            this.session = session;
            this.connection = POOL.getConnection();
            connection.setAutoCommit(false);
            try (PreparedStatement insert = connection.prepareStatement("insert into ordered_work values (?, ?)")) {
                insert.setString(1, name);
                insert.setString(2, id);
                insert.executeUpdate();
            }
        }

        /** A refusal is an exception just before the commit, which rolls the transaction back. */
        void join() throws SQLException {
            try {
                joined = session.join(connection, LIMIT, before -> with(before, id));
            } catch (StateFenceException e) {
                refused = true;
                connection.rollback();
            }
        }

        void end(Ending ending) throws SQLException {
            if (refused || ending == Ending.ROLLED_BACK) {
                connection.rollback();
            } else {
                connection.commit();
            }
            if (!refused) {
                assertThat(joined.ended(ending == Ending.COMMITTED))
                        .as("%s %s", name, id)
                        .isEqualTo(ending != Ending.ROLLED_BACK);
            }
            connection.setAutoCommit(true);
            connection.close();
        }
    }

    private static Map<String, String> with(Map<String, String> before, String id) {
        Map<String, String> after = new HashMap<>(before);
        after.put(id, "1");
        return after;
    }

    private static Set<String> rows(String name) throws SQLException {
        Set<String> found = new TreeSet<>();
        try (Connection connection = POOL.getConnection();
                PreparedStatement select = connection.prepareStatement("select id from ordered_work where name = ?")) {
            select.setString(1, name);
            try (ResultSet result = select.executeQuery()) {
                while (result.next()) {
                    assertThat(found.add(result.getString(1))).isTrue();
                }
            }
        }
        return found;
    }

    @ParameterizedTest
    @EnumSource
    void rowsAndEntriesCommitTogetherInEveryOrderOfSteps(Ending ending) throws SQLException {
        List<List<Step>> orders = new ArrayList<>();
        orders(new ArrayList<>(), false, orders);
        assertThat(orders).hasSizeGreaterThan(100);
        for (List<Step> order : orders) {
            play(order, ending);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private static void play(List<Step> order, Ending ending) throws SQLException {
        String name = TestDatabase.newName();
        StateStore states = new JdbcStores(POOL, TestDatabase.PATIENT).state(name);
        StateSession leader = states.open(1, "leader", "lease");
        StateSession successor = leader;
        Map<String, Transaction> begun = new HashMap<>();
        boolean committedAlone = false;
        for (Step step : order) {
            switch (step) {
                case FIRST_BEGINS -> begun.put("first", new Transaction(name, "first", leader));
                case SECOND_BEGINS -> begun.put("second", new Transaction(name, "second", leader));
                case FIRST_JOINS -> Objects.requireNonNull(begun.get("first")).join();
                case SECOND_JOINS -> Objects.requireNonNull(begun.get("second")).join();
                case FIRST_ENDS -> Objects.requireNonNull(begun.get("first")).end(ending);
                case SECOND_ENDS -> Objects.requireNonNull(begun.get("second")).end(Ending.COMMITTED);
                case SUCCESSOR_OPENS -> successor = states.open(2, "successor", "lease");
                case LEADER_COMMITS -> {
                    if (successor == leader) {
                        leader.write(before -> with(before, "alone"));
                        committedAlone = true;
                    } else {
                        assertThatThrownBy(() -> leader.write(before -> with(before, "alone")))
                                .isInstanceOf(StateFenceException.class);
                    }
                }
            }
        }
        Set<String> entries = new TreeSet<>(states.snapshot().keySet());
        assertThat(entries)
                .as("%s", order)
                .isEqualTo(new TreeSet<>(successor.entries().keySet()));
        assertThat(entries.remove("alone")).as("%s", order).isEqualTo(committedAlone);
        assertThat(entries).as("%s", order).isEqualTo(rows(name));
    }
}
