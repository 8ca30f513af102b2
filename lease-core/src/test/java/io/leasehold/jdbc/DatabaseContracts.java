package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.state.ConditionalStateContract;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.PartitionStateContract;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreContract;
import io.leasehold.state.StateStoreRaceContract;
import io.leasehold.store.ConditionalLeaseContract;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.GarbledLeaseContract;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreContract;
import io.leasehold.store.LeaseStoreRaceContract;
import io.leasehold.store.MemberLeasesContract;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Runs the store contracts on a database. */
abstract class DatabaseContracts {
    private static final int ROUNDS = 25;

    private final TestDatabase database;
    private final String name = TestDatabase.newName();
    private final List<LeaseStore> opened = new CopyOnWriteArrayList<>();

    DatabaseContracts(TestDatabase database) {
        this.database = database;
    }

    private ConditionalLeaseStore openLease() {
        ConditionalLeaseStore store = new JdbcStores(database.pool(), TestDatabase.PATIENT).lease(name);
        opened.add(store);
        return store;
    }

    private ConditionalStateStore openState() {
        return new JdbcStores(database.pool(), TestDatabase.PATIENT).state(name);
    }

    @AfterEach
    void close() {
        opened.forEach(LeaseStore::close);
    }

    @Nested
    class Lease extends LeaseStoreContract {
        @Override
        protected LeaseStore newHandle() {
            return openLease();
        }
    }

    @Nested
    class LeaseCondition extends ConditionalLeaseContract {
        @Override
        protected ConditionalLeaseStore newHandle() {
            return openLease();
        }
    }

    @Nested
    class LeaseRaces extends LeaseStoreRaceContract {
        @Override
        protected LeaseStore newHandle() {
            return openLease();
        }

        @Override
        protected int rounds() {
            return ROUNDS;
        }
    }

    @Nested
    class Garbled extends GarbledLeaseContract {
        @Override
        protected LeaseStore newHandle() {
            return openLease();
        }

        @Override
        protected void garble(long epoch, String contents) throws Exception {
            try (Connection connection = database.pool().getConnection();
                    PreparedStatement statement =
                            connection.prepareStatement("update lease set ttl = ? where name = ? and epoch = ?")) {
                statement.setString(1, contents);
                statement.setString(2, name);
                statement.setLong(3, epoch);
                statement.executeUpdate();
            }
        }
    }

    @Nested
    class State extends StateStoreContract {
        @Override
        protected StateStore newHandle() {
            return openState();
        }
    }

    @Nested
    class StateCondition extends ConditionalStateContract {
        @Override
        protected ConditionalStateStore newHandle() {
            return openState();
        }
    }

    @Nested
    class StateRaces extends StateStoreRaceContract {
        @Override
        protected StateStore newHandle() {
            return openState();
        }

        @Override
        protected int rounds() {
            return ROUNDS;
        }
    }

    @Nested
    class Partitions extends PartitionStateContract {
        @Override
        protected StateStore firstMember() {
            return new JdbcStores(database.pool(), TestDatabase.PATIENT).state(name + "-0");
        }

        @Override
        protected void deleteFirstMember() throws Exception {
            database.execute("delete from lease_state where name = '" + name + "-0'");
        }

        @Test
        void eitherAllNamesOfPartitionsFitTheirColumnOrThereAreNone() {
            JdbcStores stores = new JdbcStores(database.pool(), TestDatabase.PATIENT);
            String longest = name + "x".repeat(200 - name.length() - "-partition#9999".length());
            StateStore last = stores.state(longest + "-0").partition(9_999).orElseThrow();
            last.open(1, "a", "lease");
            assertThat(last.location()).isEqualTo("jdbc:lease_state/" + longest + "-partition#9999");
            assertThat(stores.state(longest + "x-0").partition(0)).isEmpty();
        }
    }

    @Nested
    class Members extends MemberLeasesContract {
        private final JdbcStores stores = new JdbcStores(database.pool(), TestDatabase.PATIENT);

        private LeaseStore open(String lease) {
            LeaseStore store = stores.lease(lease);
            opened.add(store);
            return store;
        }

        @Override
        protected LeaseStore member(String suffix) {
            return open(name + "-" + suffix);
        }

        @Override
        protected void delete(String suffix) throws Exception {
            database.execute("delete from lease where name = '" + name + "-" + suffix + "'");
        }

        @Test
        void readAllSeesAnEditByHand() throws Exception {
            write("1", LeaseRecords.claim("a", 1));
            for (String edit :
                    List.of("terms = 'x'", "holder = 'A'", "process = ''", "state = ''", "ttl = 'garbled'")) {
                assertReadAllEqualsRead();
                database.execute("update lease set " + edit + " where name = '" + name + "-1'");
            }
            assertReadAllEqualsRead();
        }

        @Test
        void aPollOfRenewedLeasesIsOneStatementWithoutTheirTerms() throws Exception {
            List<String> queries = new CopyOnWriteArrayList<>();
            JdbcStores counted = new JdbcStores(recording(queries), TestDatabase.PATIENT);
            List<LeaseStore> leases = Stream.of("-0", "-1", "-2")
                    .<LeaseStore>map(suffix -> counted.lease(name + suffix))
                    .toList();
            opened.addAll(leases);
            write("0", LeaseRecords.claim("a", 1));
            LeaseRecord held = write("1", LeaseRecords.claim("b", 1));
            leases.get(0).readAll(leases);
            LeaseRecord renewed = write("1", LeaseRecords.renewed(held));
            queries.clear();

            assertThat(leases.get(0).readAll(leases).get(1).record()).isEqualTo(renewed);

            assertThat(queries).hasSize(1);
            if (!database.url().startsWith("jdbc:h2")) {
                assertThat(queries.get(0)).startsWith("select name, sequence, expires_at, state,");
            }
        }

        /** Records the statements that name the table of leases. */
        private DataSource recording(List<String> queries) {
            ClassLoader loader = getClass().getClassLoader();
            return (DataSource) Proxy.newProxyInstance(loader, new Class<?>[] {DataSource.class}, (pool, get, none) -> {
                Connection connection = database.pool().getConnection();
                return Proxy.newProxyInstance(loader, new Class<?>[] {Connection.class}, (self, method, arguments) -> {
                    if (method.getName().equals("prepareStatement")
                            && arguments[0].toString().contains(" lease ")) {
                        queries.add(arguments[0].toString());
                    }
                    return method.invoke(connection, arguments);
                });
            });
        }

        @Test
        void wildcardsInANameMatchOnlyThemselves() throws Exception {
            write("a!_%\\-3", LeaseRecords.claim("a", 1));
            write("a!bc\\-4", LeaseRecords.claim("a", 1));
            assertThat(member("a!_%\\-0").highestMember()).hasValue(3);
        }
    }

    @Test
    void aLargeStateThatIsEditedByHandIsReadAgain() throws Exception {
        StateStore store = openState();
        Map<String, String> large = Map.of("key", "\u00e4".repeat(5000));
        StateSession session = store.open(1, "a", "lease");
        session.write(before -> large);
        session.verify();
        assertThat(store.snapshot()).isEqualTo(large);

        database.execute("update lease_state set entries = replace(entries, 'key', 'KEY') where name = '" + name + "'");

        assertThat(store.snapshot()).containsOnlyKeys("KEY");
        assertThatThrownBy(session::verify).isInstanceOf(StateFenceException.class);
    }
}
