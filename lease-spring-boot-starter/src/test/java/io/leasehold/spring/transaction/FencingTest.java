package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.state.StateFenceException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A transaction of the leader is fenced, or the application is told why not. */
@ExtendWith(OutputCaptureExtension.class)
class FencingTest {
    private static final String WARNING = "is not fenced, so its work can be done twice";

    private final String url = newDatabase();

    private static String newDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }

    private ApplicationContextRunner withStateElsewhere() {
        return runner(() -> new DriverManagerDataSource(newDatabase()), url);
    }

    @Test
    void aSecondPoolOnTheSameDatabaseIsFenced(CapturedOutput log) {
        lead(
                runner(() -> new DriverManagerDataSource(url + ";LOCK_TIMEOUT=9000"), url),
                OrderApplication::assertFenced);

        assertThat(log).containsOnlyOnce("Transactions of the leader: fenced").doesNotContain(WARNING);
    }

    @Test
    void aProxyOfTheDataSourceIsFenced() {
        lead(
                runner(() -> new LazyConnectionDataSourceProxy(new DriverManagerDataSource(url)), url),
                OrderApplication::assertFenced);
    }

    @Test
    void aTransactionOfAListenerOfLeadershipAcquiredIsFenced() {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        runner(url)
                .withInitializer(context -> context.addApplicationListener(ApplicationListener.forPayload(event -> {
                    if (event instanceof LeadershipAcquired acquired && acquired.epoch() == 1) {
                        OrderApplication leader = new OrderApplication(context);
                        leader.jdbc().execute("create table orders (number int primary key)");
                        failure.complete(catchThrowable(
                                () -> context.getBean(TransactionTemplate.class).executeWithoutResult(status -> {
                                    leader.insert(1);
                                    leader.takeOver();
                                })));
                    }
                })))
                .run(context -> {
                    assertThat(failure.join()).isInstanceOf(StateFenceException.class);
                    assertThat(new OrderApplication(context).orders()).isEmpty();
                });
    }

    @Test
    void aLazyTransactionManagerIsReportedAtStartup(CapturedOutput log) {
        lead(
                runner(url)
                        .withInitializer(context ->
                                context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor())),
                leader -> {
                    assertThat(log)
                            .containsOnlyOnce("Transactions of the leader: not known yet whether they are fenced")
                            .contains("the transaction manager is lazy");

                    leader.store(1, () -> {});
                    assertThat(leader.health()).isEqualTo("fenced");
                });
    }

    @Test
    void aStateInFilesIsReportedWithALazyTransactionManager(@TempDir Path directory, CapturedOutput log) {
        lead(
                runner(url)
                        .withPropertyValues("lease.state.path=" + directory.resolve("state"))
                        .withInitializer(context ->
                                context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor())),
                leader -> assertThat(log)
                        .containsOnlyOnce("Transactions of the leader: not fenced: " + NotFenced.NO_DATABASE.reason()));
    }

    @Test
    void aTransactionCanStillSelectItsDatabaseAfterItHasBegun(CapturedOutput log) {
        AtomicReference<String> tenant = new AtomicReference<>("a");
        AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
            @Override
            protected @Nullable Object determineCurrentLookupKey() {
                return tenant.get();
            }
        };
        routing.setTargetDataSources(
                Map.of("a", new DriverManagerDataSource(url), "b", new DriverManagerDataSource(newDatabase())));
        routing.initialize();
        lead(runner(() -> new LazyConnectionDataSourceProxy(routing), url), leader -> {
            tenant.set("b");
            leader.inTransaction(() -> {
                tenant.set("a");
                leader.insert(1);
            });

            assertThat(leader.orders()).containsExactly(1);
            assertThat(log)
                    .contains("selects the database only with the first statement")
                    .doesNotContain(WARNING);
        });
    }

    @Test
    void anotherDatabaseIsReportedAtStartupInTheHealthAndByTheFirstTransaction(CapturedOutput log) {
        lead(withStateElsewhere(), leader -> {
            assertThat(leader.health()).startsWith("not fenced").contains("lease.jdbc.data-source");
            assertThat(log)
                    .containsOnlyOnce("Transactions of the leader: not fenced")
                    .doesNotContain(WARNING);

            leader.inTransaction(() -> leader.insert(1));
            assertThat(log).contains("Job.run) " + WARNING);
            leader.store(2, () -> {});

            assertThat(log).containsOnlyOnce(WARNING);
            assertThat(leader.orders()).containsExactly(1, 2);
            assertThat(leader.storedState()).containsEntry("last", "2");
        });
    }

    @Test
    void aStateInFilesIsReported(@TempDir Path directory, CapturedOutput log) {
        lead(runner(url).withPropertyValues("lease.state.path=" + directory.resolve("state")), leader -> {
            assertThat(leader.health()).isEqualTo("not fenced: " + NotFenced.NO_DATABASE.reason());
            leader.inTransaction(() -> leader.insert(1));
            assertThat(log).containsOnlyOnce(WARNING);
        });
    }

    @Test
    void aManagerThatHidesItsTransactionsIsReported(CapturedOutput log) {
        lead(runner(url), leader -> {
            leader.context()
                    .getBean(AbstractPlatformTransactionManager.class)
                    .setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);

            leader.inTransaction(() -> leader.insert(1));

            assertThat(log).containsOnlyOnce(WARNING).contains(NotFenced.NOT_SYNCHRONIZED.reason());
            assertThat(leader.health()).startsWith("partly fenced");
        });
    }

    @Test
    void aManagerThatIsNoBeanIsReported(CapturedOutput log) {
        lead(runner(url), leader -> {
            new TransactionTemplate(
                            new DataSourceTransactionManager(leader.context().getBean(DataSource.class)))
                    .executeWithoutResult(status -> leader.state().commit("last", "1"));

            assertThat(log).containsOnlyOnce(WARNING).contains(NotFenced.UNKNOWN_MANAGER.reason());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "none"})
    void anUnfencedTransactionIsRolledBackIfTheTermHasEnded(String stateStore) {
        TestClock clock = TestClock.running();
        lead(
                withStateElsewhere()
                        .withPropertyValues("lease.state.store=" + stateStore)
                        .withInitializer(clock::applyTo),
                leader -> {
                    assertThatThrownBy(() -> leader.inTransaction(() -> {
                                leader.insert(1);
                                clock.advance(Duration.ofHours(2));
                            }))
                            .isInstanceOf(NotHolderException.class);

                    assertThat(leader.orders()).isEmpty();
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCheckpointThatIsTooLargeRollsItsTransactionBack(boolean fenced) {
        lead(fenced ? runner(url) : withStateElsewhere(), leader -> {
            assertThatThrownBy(() -> leader.store(1, () -> leader.state().commit("data", "x".repeat(17_000_000))))
                    .hasMessageContaining("Nothing was written");

            leader.store(2, () -> {});
            assertThat(leader.orders()).containsExactly(2);
        });
    }

    @Test
    void theWorkStopsIfACheckpointElsewhereCannotBeWritten() {
        TestClock clock = TestClock.running();
        lead(withStateElsewhere().withInitializer(clock::applyTo), leader -> {
            LeaderLease lease = leader.context().getBean(LeaderLease.class);
            new JdbcTemplate(new DriverManagerDataSource(url)).execute("alter table lease_state rename to away");
            CompletableFuture<Void> first = CompletableFuture.runAsync(() -> leader.store(1, () -> {}));
            await().until(() -> lease.status().stateFailure() != null);

            clock.advance(Duration.ofMinutes(1));
            first.join();
            leader.store(2, () -> {});

            assertThat(leader.orders()).containsExactly(1);
            await().until(() -> !lease.isHeld());
        });
    }
}
