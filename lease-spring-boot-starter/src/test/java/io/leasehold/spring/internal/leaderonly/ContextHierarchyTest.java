package io.leasehold.spring.internal.leaderonly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.leaderonly.LeaderOnlyTest.Work;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.spring.test.LeasesInMemory;
import io.leasehold.spring.test.TestLease;
import io.leasehold.state.StateFenceException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("slow")
class ContextHierarchyTest {
    private final ApplicationContextRunner starter = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues(Replica.properties());
    private final ApplicationContextRunner withLease = starter.withUserConfiguration(LeasesInMemory.class);

    @Test
    void descendantsFollowTheLeaseOfTheirAncestor() {
        withLease.run(parent -> {
            try (ConfigurableApplicationContext child =
                            child(parent, Work.class).run();
                    ConfigurableApplicationContext grandchild =
                            child(child, Work.class).run()) {
                assertFollows(child);
                assertFollows(grandchild);
            }
        });
    }

    @Test
    void aChildWithAutoConfigurationSharesTheLeaseOfItsParent() {
        withLease.run(parent -> starter.withParent(parent).withBean(Work.class).run(child -> {
            assertFollows(child);
            assertThat(child.getBean(LeaderLease.class)).isSameAs(parent.getBean(LeaderLease.class));
        }));
    }

    @Test
    void theTransactionManagerOfAChildIsFenced() {
        starter.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
                .withPropertyValues("lease.store=jdbc", "lease.jdbc.initialize-schema=always")
                .run(parent -> {
                    await().until(() ->
                            parent.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);
                    JdbcTemplate jdbc = new JdbcTemplate(parent.getBean(DataSource.class));
                    jdbc.execute("create table orders (number int)");
                    try (ConfigurableApplicationContext child =
                            child(parent, Work.class, OwnTransactions.class).run()) {
                        TransactionTemplate transaction =
                                new TransactionTemplate(child.getBean(PlatformTransactionManager.class));
                        assertThatThrownBy(() -> child.getBean(Work.class)
                                        .give(() -> transaction.executeWithoutResult(status -> {
                                            jdbc.update("insert into orders values (1)");
                                            CompletableFuture.runAsync(() -> new JdbcStores(
                                                                    parent.getBean(DataSource.class),
                                                                    JdbcStores.Options.DEFAULTS)
                                                            .state("orders")
                                                            .open(2, "successor", "jdbc:lease/orders"))
                                                    .join();
                                        })))
                                .isInstanceOfAny(StateFenceException.class, NotHolderException.class);
                        assertThat(jdbc.queryForList("select * from orders")).isEmpty();
                    }
                });
    }

    @ParameterizedTest
    @ValueSource(classes = {OtherAdviceTest.Listener.class, Activator.class, ConsumerBean.class})
    void aMessageHandlerInAChildIsRefused(Class<?> handler) {
        withLease.run(parent -> assertThatThrownBy(() -> child(parent, handler).run())
                .hasStackTraceContaining("can't follow a lease of the parent context"));
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aListenerThatThePropertyCannotReachIsWarnedOf(CapturedOutput output) {
        withLease
                .withPropertyValues("lease.listeners=*")
                .run(parent -> child(parent, UnmarkedListener.class).run().close());
        assertThat(output).contains("lease.listeners doesn't apply to a child context", "UnmarkedListener.receive");
    }

    @Test
    void aChildThatCannotBeGuardedIsRefused() {
        withLease.run(parent -> {
            ApplicationContextRunner plain =
                    new ApplicationContextRunner().withParent(parent).withBean(Work.class);
            plain.run(child -> assertThat(child).getFailure().hasMessageContaining("Work would run on every instance"));
            plain.withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                    .run(ContextHierarchyTest::assertFollows);
            plain.withPropertyValues("lease.enabled=false")
                    .run(child -> assertThat(child).hasNotFailed());
        });
    }

    @Test
    void aChildMayExposeAGuardedBeanOfItsParent() {
        withLease
                .withBean(Work.class)
                .run(parent -> new ApplicationContextRunner()
                        .withParent(parent)
                        .withBean(Work.class, () -> parent.getBean(Work.class))
                        .run(ContextHierarchyTest::assertFollows));
    }

    @Test
    void anAnnotationAboveTheContextWithTheLeaseIsRefused() {
        new ApplicationContextRunner()
                .withBean(Work.class)
                .run(parent -> withLease
                        .withParent(parent)
                        .run(child -> assertThat(child)
                                .getFailure()
                                .cause()
                                .hasMessageContaining("Work would run on every instance")));
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void anAnnotationBesideTheContextWithTheLeaseIsWarnedOf(CapturedOutput output) {
        String warning = "Work run on every instance";
        new ApplicationContextRunner()
                .run(parent -> withLease.withParent(parent).run(leases -> {
                    child(leases, Work.class).run().close();
                    child(parent, Work.class).run("--lease.enabled=false").close();
                    child(parent, UnmarkedListener.class).run().close();
                    assertThat(output).doesNotContain("run on every instance");

                    try (ConfigurableApplicationContext sibling =
                            child(parent, Work.class).run()) {
                        child(sibling, UnmarkedListener.class).run().close();
                    }
                    assertThat(output).containsOnlyOnce(warning);
                }));
    }

    private static SpringApplicationBuilder child(ConfigurableApplicationContext parent, Class<?>... beans) {
        return new SpringApplicationBuilder(beans).web(WebApplicationType.NONE).parent(parent);
    }

    private static void assertFollows(ApplicationContext child) {
        Work work = child.getBean(Work.class);
        assertThat(work.find()).isEmpty();
        child.getBean(TestLease.class).grant();
        assertThat(work.find()).isPresent();
        child.getBean(TestLease.class).revoke();
        assertThat(work.find()).isEmpty();
    }

    static class OwnTransactions {
        @Bean
        PlatformTransactionManager transactionManager(DataSource database) {
            return new JdbcTransactionManager(database);
        }
    }

    static class Activator {
        @LeaderOnly
        @ServiceActivator(inputChannel = "prices")
        public void receive(String price) {}
    }

    static class ConsumerBean {
        @Bean
        @LeaderOnly
        Consumer<String> prices() {
            return price -> {};
        }
    }

    static class UnmarkedListener {
        @JmsListener(id = "prices", destination = "prices")
        public void receive(String price) {}
    }
}
