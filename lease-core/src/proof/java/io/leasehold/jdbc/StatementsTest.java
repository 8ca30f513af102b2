package io.leasehold.jdbc;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.internal.sql.CombinedCheck;
import io.leasehold.internal.sql.PendingWatch;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Pins the SQL of each database. Instances of different releases have to agree on its locks, so a change needs a review. */
@Tag("servers")
class StatementsTest {
    private static final Duration LIMIT = Duration.ofHours(1);
    private static final JdbcStores.Options OPTIONS =
            new JdbcStores.Options("lease", "lease_state", TestDatabase.PATIENT.timeout(), false);

    private final String name = TestDatabase.newName();
    private final Set<String> statements = new ConcurrentSkipListSet<>();

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8", "H2_MEMORY"})
    void theStatementsAreThePinnedOnes(TestDatabase database) throws Exception {
        JdbcStores stores = new JdbcStores(recording(DataSource.class, database.pool()), OPTIONS);
        useLeases(stores);
        useState(stores.state(name), database);
        // H2's successor sends this one only if its write is slow.
        statements.removeIf(sql -> sql.contains("abort_session"));

        String file = database.script().replace("schema", "statements");
        Path actual = Files.write(Path.of("target", file), statements);
        assertThat(actual)
                .as("after an intended change, copy %s to src/proof/resources", actual)
                .hasSameTextualContentAs(Path.of("src/proof/resources", file));
    }

    private void useLeases(JdbcStores stores) throws Exception {
        try (LeaseStore first = stores.lease(name + "-0");
                LeaseStore second = stores.lease(name + "-1")) {
            first.check();
            for (int epoch = 1; epoch <= 2; epoch++) {
                first.replace(first.read(), claim("a", epoch));
                assertThat(first.readAll(List.of(first, second))).hasSize(2);
            }
            assertThat(first.highestMember()).hasValue(0);
        }
    }

    private void useState(StateStore states, TestDatabase database) throws Exception {
        states.check();
        StateSession session = states.open(1, "a", "lease");
        session.write(Map.of("large", "x".repeat(2000)));
        session.verify();
        session.verify();
        commit(database, session, null);
        commit(database, session, before -> Map.of("orders", "1"));
        try (Connection transaction = recording(Connection.class, database.begin())) {
            StateSession.Joined joined =
                    ((CombinedCheck) session).withCheck(transaction, () -> session.join(transaction, LIMIT, null));
            assertThat(joined != null)
                    .isEqualTo(database == TestDatabase.POSTGRESQL || database == TestDatabase.MARIADB);
            transaction.rollback();
            session.restore(transaction);
            assertThat(PendingWatch.during(() -> transaction, () -> session.tag(transaction)) != null)
                    .isEqualTo(database == TestDatabase.MARIADB);
            transaction.rollback();
            session.restore(transaction);
        }
        states.open(2, "b", "lease");
    }

    /** The session has to find out the outcome by itself. */
    private void commit(
            TestDatabase database, StateSession session, @Nullable UnaryOperator<Map<String, String>> change)
            throws Exception {
        try (Connection transaction = recording(Connection.class, database.begin())) {
            assertThat(session.isReachedBy(transaction)).isTrue();
            session.tag(transaction);
            assertThat(session.leadsElsewhere(transaction)).isFalse();
            StateSession.Joined joined = session.join(transaction, LIMIT, change);
            transaction.commit();
            assertThat(joined.ended(false)).isEqualTo(change != null);
        }
    }

    private <T> T recording(Class<T> type, Object target) {
        return type.cast(Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().matches("prepareStatement|execute.*") && arguments != null) {
                        statements.add(arguments[0]
                                .toString()
                                .replaceAll("\\s+", " ")
                                .replaceAll("E'[\\d.]+/\\w+/\\d+'", "E'identity'")
                                .replaceAll("'\\p{XDigit}{64}'", "'identity'")
                                .replaceAll("'leasehold-', \\d+", "'leasehold-', key")
                                .strip());
                    }
                    try {
                        Object result = method.invoke(target, arguments);
                        return switch (method.getName()) {
                            case "getConnection" -> recording(Connection.class, result);
                            case "createStatement" -> recording(Statement.class, result);
                            default -> result;
                        };
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
