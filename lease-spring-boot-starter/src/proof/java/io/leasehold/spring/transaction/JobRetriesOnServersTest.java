package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import javax.sql.DataSource;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** The server ends the pooled connection of a job, as it does when it restarts. Each driver reports that differently. */
@NullMarked
@Tag("full")
class JobRetriesOnServersTest {
    static class Nightly {
        private final Work work;

        Nightly(Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        public void run() throws Exception {
            work.run();
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Jpa {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource database) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(database);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of());
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager() {
            return new JpaTransactionManager();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onMongoDbOnlyALostConnectionOfTheTransactionIsRetried(boolean inTransaction) {
        MongoReplicaSet server = MongoReplicaSet.shared();
        String name = MongoReplicaSet.newDatabase();
        try (JobCluster cluster = new JobCluster()) {
            cluster.set(MongoOrders.newDatabase());
            cluster.set("spring.mongodb.uri=" + server.uri() + "&retryWrites=false&appName=" + name);
            Instance leader = cluster.lead(
                    "01 01:00",
                    Nightly.class,
                    MongoOrders.Transactions.class,
                    MongoAutoConfiguration.class,
                    DataMongoAutoConfiguration.class);
            MongoTemplate outside = new MongoTemplate(leader.context().getBean(MongoClient.class), name);
            MongoOrders orders = inTransaction ? MongoOrders.of(leader.context()) : new MongoOrders(outside);
            cluster.inEachRun(() -> {
                cluster.inEachRun(() -> orders.insert(1));
                server.admin(Document.parse("{configureFailPoint: 'failCommand', mode: {times: 1}, data:"
                        + " {failCommands: ['insert'], closeConnection: true, appName: '" + name + "'}}"));
                orders.insert(1);
            });

            leader.runUntil("02 01:00");

            assertThat(cluster.attempts()).hasSize(inTransaction ? 2 : 1);
            assertThat(orders.numbers()).hasSize(inTransaction ? 1 : 0);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "POSTGRESQL, true, false",
        "POSTGRESQL, true, true",
        "POSTGRESQL, false, false",
        "MARIADB, true, false",
        "MARIADB, true, true",
        "MARIADB, false, false",
        "MYSQL, true, false",
        "MYSQL, false, false"
    })
    void aRunThatLosesItsConnectionCommitsOnceInTheSameTerm(Database server, boolean inStatement, boolean jpa)
            throws Exception {
        String url = server.create();
        JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(url));
        admin.execute("create table runs (time varchar(40))");
        boolean isPostgres = server == Database.POSTGRESQL;
        try (JobCluster cluster = new JobCluster()) {
            cluster.set("spring.datasource.url=" + url);
            Instance leader =
                    jpa ? cluster.lead("01 01:00", Nightly.class, Jpa.class) : cluster.lead("01 01:00", Nightly.class);
            JdbcTemplate job = new JdbcTemplate(leader.context().getBean(DataSource.class));
            cluster.inEachRun(() -> {
                cluster.inEachRun(() -> {});
                Long id = job.queryForObject(
                        isPostgres ? "select pg_backend_pid()" : "select connection_id()", Long.class);
                admin.execute(isPostgres ? "select pg_terminate_backend(" + id + ", 60000)" : "kill " + id);
                if (inStatement) {
                    job.execute("select 1");
                }
            });

            leader.runUntil("02 01:00");

            assertThat(cluster.attempts()).hasSize(2);
            assertThat(admin.queryForList("select time from runs", String.class))
                    .containsExactly("2030-06-01T02:00:00Z");
            assertThat(leader.lease().requireEpoch()).isOne();
        }
    }
}
