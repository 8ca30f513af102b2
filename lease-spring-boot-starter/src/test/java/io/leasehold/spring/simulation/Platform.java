package io.leasehold.spring.simulation;

import com.zaxxer.hikari.HikariDataSource;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** A database and a transaction manager. */
record Platform(String name, Guarantee guarantee, Supplier<Storage> storages) {
    static final Platform H2 = new Platform("H2", Guarantee.FENCED, () -> new Sql(newH2()).withJdbcTransactions());
    static final Platform NO_TRANSACTION = new Platform("H2_NO_TRANSACTION", Guarantee.NONE, () -> new Sql(newH2()));
    static final Platform STATE_ELSEWHERE = new Platform("H2_STATE_ELSEWHERE", Guarantee.UNFENCED, () -> {
        DataSource other = new DriverManagerDataSource(newH2());
        return new Sql(newH2()).withJdbcTransactions().with((context, link) -> {
            context.registerBean("state", DataSource.class, () -> link.to(DataSource.class, other));
            TestPropertyValues.of("lease.jdbc.data-source=state").applyTo(context);
        });
    });

    enum Guarantee {
        NONE,
        UNFENCED,
        FENCED
    }

    /** An empty database for one run. Its rows are texts without a unique key, so that one that is stored twice shows. */
    interface Storage extends AutoCloseable {
        /** Registers the stores, the transaction manager and the bean {@link Rows}. */
        void connect(GenericApplicationContext context, Link link);

        List<String> committed(String prefix);

        @Override
        void close();
    }

    /** Adds a row, in the thread's transaction if it has one. */
    interface Rows {
        void add(String row);
    }

    private static String newH2() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=30000";
    }

    /** All instances share the pool. It would wait in real time if it saw an outage, so their links are in front of it. */
    static final class Sql implements Storage {
        private final DataSource pool;
        private final Runnable evict;
        private final Runnable close;
        private BiConsumer<GenericApplicationContext, Link> beans = (context, link) -> {};

        Sql(String url) {
            this(hikari(url));
        }

        private Sql(HikariDataSource pool) {
            this(pool, () -> pool.getHikariPoolMXBean().softEvictConnections(), pool::close);
        }

        /** @param evict closes each connection once it is back in the pool */
        Sql(DataSource pool, Runnable evict, Runnable close) {
            this.evict = evict;
            this.pool = pool;
            this.close = close;
            new JdbcTemplate(pool).execute("create table work_rows (text varchar(100))");
        }

        private static HikariDataSource hikari(String url) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(url);
            pool.setMinimumIdle(0);
            pool.setMaximumPoolSize(60);
            return pool;
        }

        Sql with(BiConsumer<GenericApplicationContext, Link> more) {
            beans = beans.andThen(more);
            return this;
        }

        Sql withJdbcTransactions() {
            return with((context, link) -> context.registerBean(
                    JdbcTransactionManager.class, () -> new JdbcTransactionManager(context.getBean(DataSource.class))));
        }

        @Override
        public void connect(GenericApplicationContext context, Link link) {
            link.afterCut(evict);
            DataSource linked = link.to(DataSource.class, pool);
            context.registerBean("dataSource", DataSource.class, () -> linked, bean -> bean.setPrimary(true));
            context.registerBean(
                    "rows",
                    Rows.class,
                    () -> row -> new JdbcTemplate(linked).update("insert into work_rows (text) values (?)", row),
                    bean -> bean.setFallback(true));
            // A notice would arrive in real time.
            TestPropertyValues.of("lease.store=jdbc", "lease.jdbc.initialize-schema=always", "lease.jdbc.notices=false")
                    .applyTo(context);
            beans.accept(context, link);
        }

        @Override
        public List<String> committed(String prefix) {
            return new JdbcTemplate(pool)
                    .query("select text from work_rows where text like ?", (row, i) -> row.getString(1), prefix + "%");
        }

        @Override
        public void close() {
            close.run();
        }
    }
}
