package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.support.BootModules;
import io.leasehold.state.LeaderState;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntConsumer;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.ExecutorType;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Applications that use JPA, MyBatis or jOOQ, and have transactions of JDBC. */
class DataAccessTest {

    @SpringBootConfiguration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {

        @Bean
        PlatformTransactionManager transactionManager(DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }
    }

    interface Orders {
        @Insert("insert into orders values (#{number})")
        int add(int number);

        @Select("select number from orders")
        List<Integer> all();
    }

    private static ConfigurableApplicationContext lead() {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties(
                        BootModules.only("jdbc", "transaction", "hibernate", "jpa"),
                        "spring.jpa.hibernate.ddl-auto=none",
                        "lease.name=orders",
                        "lease.ttl=1h",
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1")
                .run();
        await().until(context.getBean(LeaderLease.class)::isHeld);
        return context;
    }

    @Test
    void aTransactionThatReadsByJpaIsCommittedWithItsCheckpoint() {
        try (ConfigurableApplicationContext context = lead()) {
            LeaderState state = context.getBean(LeaderState.class);
            EntityManager entities =
                    SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
            new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                    .executeWithoutResult(transaction -> {
                        assertThat(entities.createNativeQuery("select 1").getSingleResult())
                                .isEqualTo(1);
                        state.commit("last", "1");
                    });
            assertThat(state.entries()).isEqualTo(Map.of("last", "1"));
        }
    }

    /** With {@link ExecutorType#BATCH}, the rows are written only when the transaction ends. */
    @ParameterizedTest
    @EnumSource
    void rowsAndCheckpointAreCommittedTogetherOrNotAtAll(ExecutorType executor) throws Exception {
        try (ConfigurableApplicationContext context = lead()) {
            DataSource database = context.getBean(DataSource.class);
            new JdbcTemplate(database).execute("create table orders (number int)");
            SqlSessionFactoryBean sessions = new SqlSessionFactoryBean();
            sessions.setDataSource(database);
            Configuration mappers = new Configuration();
            mappers.addMapper(Orders.class);
            sessions.setConfiguration(mappers);
            Orders orders = new SqlSessionTemplate(sessions.getObject(), executor).getMapper(Orders.class);
            commitOneAndRollBackAnother(context, orders::add);
            assertThat(orders.all()).containsExactly(1);
        }
    }

    @Test
    void rowsOfJooqAndTheCheckpointAreCommittedTogetherOrNotAtAll() {
        try (ConfigurableApplicationContext context = lead()) {
            DataSource database = context.getBean(DataSource.class);
            DSLContext jooq = DSL.using(new TransactionAwareDataSourceProxy(database), SQLDialect.H2);
            jooq.execute("create table orders (number int)");
            commitOneAndRollBackAnother(context, number -> jooq.execute("insert into orders values (?)", number));
            assertThat(jooq.fetchValues("select number from orders")).hasToString("[1]");
        }
    }

    private static void commitOneAndRollBackAnother(ConfigurableApplicationContext context, IntConsumer add) {
        LeaderState state = context.getBean(LeaderState.class);
        TransactionTemplate transactions = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        for (int number = 1; number <= 2; number++) {
            int added = number;
            transactions.executeWithoutResult(transaction -> {
                add.accept(added);
                state.commit("last", Integer.toString(added));
                if (added == 2) {
                    transaction.setRollbackOnly();
                }
            });
        }
        assertThat(state.entries()).isEqualTo(Map.of("last", "1"));
    }
}
