package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.faults.FaultProxy;
import io.leasehold.spring.transaction.Database;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.Max;
import java.io.IOException;
import java.net.URI;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Which failures of a real database the types in pubsub.md cover. The last of four rows fails. */
@NullMarked
@ParameterizedClass
@EnumSource(names = {"POSTGRESQL", "MYSQL"})
class BadDataTypesTest extends BatchFixture {
    private static final List<Integer> HALVED = List.of(4, 2, 2, 1, 1);
    private static final List<Integer> ONE_BY_ONE = List.of(4, 1, 1, 1, 1);

    enum Access {
        JDBC,
        JPA
    }

    @Entity(name = "orders")
    static class Order {
        @Id
        @Max(99)
        int number;

        Order() {}

        Order(int number) {
            this.number = number;
        }
    }

    private final PubSubListenerContainer container = container(4).splitOn(DataIntegrityViolationException.class);
    private final LocalContainerEntityManagerFactoryBean jpa = new LocalContainerEntityManagerFactoryBean();
    private final boolean isMysql;
    private final SingleConnectionDataSource adminConnection;
    private final JdbcTemplate admin;
    private final FaultProxy network;
    private final DataSource source;
    private Runnable beforeLastRow = () -> {};
    private int lastRow = 4;

    BadDataTypesTest(Database database) throws SQLException, IOException {
        isMysql = database == Database.MYSQL;
        String url = database.create();
        adminConnection = new SingleConnectionDataSource(url, true);
        admin = new JdbcTemplate(adminConnection);
        admin.execute("create table orders (number int primary key)");
        int port = URI.create(url.substring("jdbc:".length())).getPort();
        network = new FaultProxy(port);
        String lockTimeout = isMysql ? "&sessionVariables=innodb_lock_wait_timeout=1" : "&options=-c%20lock_timeout=1s";
        source = new DriverManagerDataSource(url.replace(":" + port, ":" + network.port()) + lockTimeout);
    }

    @AfterEach
    void disconnect() throws IOException {
        jpa.destroy();
        adminConnection.destroy();
        network.close();
    }

    @ParameterizedTest
    @EnumSource
    void aDuplicateKeyIsBadData(Access access) {
        admin.execute("insert into orders values (4)");

        assertThat(sizesOfCalls(access)).isEqualTo(HALVED);
    }

    @ParameterizedTest
    @EnumSource
    void aViolatedCheckIsBadDataExceptWithJdbcOnMysql(Access access) {
        admin.execute("alter table orders add check (number <> 4)");

        assertThat(sizesOfCalls(access)).isEqualTo(isMysql && access == Access.JDBC ? ONE_BY_ONE : HALVED);
    }

    @ParameterizedTest
    @EnumSource
    void theErrorOfATriggerIsMissed(Access access) {
        String trigger = "create trigger refuse before insert on orders for each row ";
        if (isMysql) {
            admin.execute(trigger + "if new.number = 4 then signal sqlstate '45000'; end if");
        } else {
            admin.execute("create function refuse() returns trigger language plpgsql as $$ begin raise 'no'; end $$");
            admin.execute(trigger + "when (new.number = 4) execute function refuse()");
        }

        assertThat(sizesOfCalls(access)).isEqualTo(ONE_BY_ONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void beanValidationNeedsItsOwnType(boolean named) {
        lastRow = 100;
        if (named) {
            container.splitOn(ConstraintViolationException.class);
        }

        assertThat(sizesOfCalls(Access.JPA)).isEqualTo(named ? HALVED : ONE_BY_ONE);
    }

    @ParameterizedTest
    @EnumSource
    void aLockTimeoutIsNotBadData(Access access) {
        admin.execute("begin");
        admin.execute("insert into orders values (4)");

        assertThat(sizesOfCalls(access)).isEqualTo(ONE_BY_ONE);
    }

    @ParameterizedTest
    @EnumSource
    void aLostConnectionIsNotBadData(Access access) {
        beforeLastRow = network::cutNextReply;

        assertThat(sizesOfCalls(access)).isEqualTo(ONE_BY_ONE);
    }

    /** Also checks that the other three rows are stored and acknowledged. */
    private List<Integer> sizesOfCalls(Access access) {
        startBlocked(container);
        duringCall = access == Access.JPA ? jpaHandler() : jdbcHandler();
        send(1, 2, 3, lastRow);
        proceed.release();

        assertReplies("ack", "ack", "ack", "ack", "nack");
        assertThat(admin.queryForList("select number from orders", Integer.class))
                .contains(1, 2, 3);
        return calls.stream().skip(1).map(List::size).toList();
    }

    private Consumer<List<Integer>> jdbcHandler() {
        return inTransaction(
                new JdbcTransactionManager(source),
                numbers -> new JdbcTemplate(source)
                        .batchUpdate(
                                "insert into orders values (?)",
                                numbers.stream()
                                        .map(number -> new Object[] {number})
                                        .toList()));
    }

    private Consumer<List<Integer>> jpaHandler() {
        jpa.setDataSource(source);
        jpa.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        jpa.setManagedTypes(PersistenceManagedTypes.of(Order.class.getName()));
        jpa.afterPropertiesSet();
        EntityManagerFactory factory = Objects.requireNonNull(jpa.getObject());
        EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        return inTransaction(
                new JpaTransactionManager(factory),
                numbers -> numbers.forEach(number -> entities.persist(new Order(number))));
    }

    private Consumer<List<Integer>> inTransaction(PlatformTransactionManager manager, Consumer<List<Integer>> insert) {
        return numbers -> new TransactionTemplate(manager).executeWithoutResult(status -> {
            if (numbers.contains(lastRow)) {
                beforeLastRow.run();
            }
            insert.accept(numbers);
        });
    }
}
