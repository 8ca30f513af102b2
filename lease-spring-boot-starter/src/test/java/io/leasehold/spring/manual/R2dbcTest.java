package io.leasehold.spring.manual;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import io.r2dbc.spi.ConnectionFactory;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.boot.jdbc.DataSourceBuilder;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The lease in the database of an application that uses R2DBC. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class R2dbcTest {
    private final String database = UUID.randomUUID().toString();
    private final String jdbcUrl = "jdbc:h2:mem:" + database + ";DB_CLOSE_DELAY=-1";
    private final DataSource direct = new DriverManagerDataSource(jdbcUrl, "sa", "");
    private final ApplicationContextRunner reactive = Applications.configured(
                    Applications.with(
                            "autoconfigure.aop",
                            "jdbc",
                            "r2dbc.autoconfigure.R2dbcAutoConfiguration",
                            "r2dbc.autoconfigure.R2dbcTransactionManager",
                            "transaction"),
                    Manual.readme().code("yaml", "store: jdbc"))
            .withPropertyValues(
                    "spring.r2dbc.url=r2dbc:h2:mem:///" + database + ";DB_CLOSE_DELAY=-1",
                    "spring.r2dbc.username=sa",
                    "spring.datasource.url=" + jdbcUrl,
                    "app.lease-database.jdbc-url=" + jdbcUrl,
                    "app.lease-database.username=sa");

    @Test
    void theErrorSaysWhyThereIsNoDataSource() {
        reactive.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContainingAll("the application has an R2DBC ConnectionFactory", "defaultCandidate = false")
                .hasMessageNotContaining("spring-boot-starter-jdbc"));
        reactive.withClassLoader(new FilteredClassLoader(DataSourceBuilder.class))
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll("R2DBC ConnectionFactory", "Add spring-boot-starter-jdbc"));
    }

    @Test
    void withTheRecipeTheLeaseWorksAndTransactionsStayReactive(CapturedOutput output) {
        reactive.withUserConfiguration(LeaseDatabase.class, Orders.class, Job.class)
                .run(context -> {
                    assertThat(context.getBean(TransactionManager.class))
                            .isInstanceOf(ReactiveTransactionManager.class);
                    JdbcClient jdbc = JdbcClient.create(direct);
                    jdbc.sql(Manual.readme().code("sql", "orders")).update();
                    Job job = context.getBean(Job.class);

                    await().untilAsserted(() -> {
                        job.store(1L, 2L);
                        assertThat(checkpoint(context)).isEqualTo("2");
                    });
                    assertThatThrownBy(() -> job.store(3L, 3L)).isInstanceOf(DuplicateKeyException.class);

                    assertThat(jdbc.sql("select number from orders")
                                    .query(Long.class)
                                    .list())
                            .containsExactly(1L, 2L);
                    assertThat(checkpoint(context)).isEqualTo("2");
                });

        assertThat(output)
                .contains("Transactions of the leader: not fenced: a reactive transaction")
                .containsOnlyOnce("can be done twice after a failover: a reactive transaction")
                .doesNotContain("Transactions of the leader: fenced", "setTransactionSynchronization");
    }

    @Test
    void aCheckpointIsRefusedInAReactiveMethodButNotAfterIt() {
        reactive.withUserConfiguration(LeaseDatabase.class, Orders.class, Job.class)
                .run(context -> {
                    LeaderState state = context.getBean(LeaderState.class);
                    Orders orders = context.getBean(Orders.class);
                    await().ignoreExceptions().untilAsserted(() -> state.commit("last", "0"));

                    assertThatThrownBy(() ->
                                    orders.run(() -> state.commit("last", "1")).block())
                            .hasMessageContaining("can't be part of a reactive transaction");
                    assertThat(state.get("last")).contains("0");

                    orders.run(() -> {})
                            .then(Mono.fromRunnable(() -> state.commit("last", "2")))
                            .block();
                    assertThat(state.get("last")).contains("2");
                });
    }

    @Test
    void anOrdinaryDataSourceBeanBreaksTransactional() {
        reactive.withBean(DataSource.class, () -> direct)
                .withUserConfiguration(Orders.class)
                .run(context -> assertThatThrownBy(() ->
                                context.getBean(Orders.class).insert(List.of()).block())
                        .isInstanceOf(NoUniqueBeanDefinitionException.class));
    }

    @Test
    void movingTheStateIsNotOfferedAsARemedy(CapturedOutput output) {
        Applications.configured(reactive, "lease.store: none")
                .withPropertyValues("lease.state.store=none")
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(output).contains("not fenced: a reactive transaction").doesNotContain("lease.store=jdbc");
    }

    private static String checkpoint(ApplicationContext context) {
        return context.getBean(Job.class).last();
    }

    static class Orders {
        private final DatabaseClient client;

        Orders(ConnectionFactory connections) {
            this.client = DatabaseClient.create(connections);
        }

        @Transactional
        public Mono<Void> run(Runnable body) {
            body.run();
            return Mono.empty();
        }

        @Transactional
        public Mono<Void> insert(List<Long> numbers) {
            return Flux.fromIterable(numbers)
                    .concatMap(number -> client.sql("insert into orders values (:number, 'tea')")
                            .bind("number", number)
                            .then())
                    .then();
        }
    }

    static class Job {
        private final Orders orders;
        private final LeaderState state;
        private String last = "";

        Job(Orders orders, LeaderState state) {
            this.orders = orders;
            this.state = state;
        }

        @LeaderOnly(onStandby = SKIP)
        public void store(Long... numbers) {
            try {
                orders.insert(List.of(numbers)).block();
                state.commit("last", numbers[numbers.length - 1].toString());
            } finally {
                last = state.get("last").orElse("");
            }
        }

        public String last() {
            return last;
        }
    }
}
