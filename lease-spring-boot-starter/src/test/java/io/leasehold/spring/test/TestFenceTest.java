package io.leasehold.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Application code that calls {@link LeaderState#fence()} outside the leader's work, where nothing else would fence it. */
@SpringBootTest(
        classes = TestFenceTest.Application.class,
        properties = {"lease.leases.orders.start-attempts=1", "lease.leases.feeds.partitions=1"})
@LeaseTest
@TestPropertySource(properties = "lease.ttl=1h")
@DirtiesContext
class TestFenceTest {
    @Autowired
    private LeaderState state;

    @Autowired
    private Partitions partitions;

    @Autowired
    private TransactionTemplate transactions;

    @Autowired
    private JdbcTemplate jdbc;

    @BeforeEach
    void createTable() {
        jdbc.execute("drop table if exists orders; create table orders (id int)");
    }

    @Test
    void aFencedTransactionCommitsOnlyOnTheLeader(TestLease lease) {
        assertThatThrownBy(() -> store(1, state, () -> {})).isInstanceOf(NotHolderException.class);
        lease.grant();
        store(2, state, () -> {});
        lease.revoke();
        assertThatThrownBy(() -> store(3, state, () -> {})).isInstanceOf(NotHolderException.class);

        assertThat(rows()).containsExactly(2);
    }

    @Test
    void aFencedTransactionRollsBackIfItsTermEnds(TestLease lease) {
        lease.grant();
        assertThatThrownBy(() -> store(1, state, lease::fence)).isInstanceOf(NotHolderException.class);

        assertThat(rows()).isEmpty();
    }

    @Test
    void aLaterTermDoesNotSaveAFencedTransaction(TestLease lease) {
        lease.grant();
        assertThatThrownBy(() -> store(1, state, () -> {
                    lease.revoke();
                    lease.grant();
                }))
                .isInstanceOf(NotHolderException.class);

        assertThat(rows()).isEmpty();
    }

    @Test
    void theCheckpointOfAFencedTransactionWaitsForItsCommit(TestLease lease) {
        lease.grant();
        store(1, state, () -> {
            state.commit("last", "1");
            assertThat(lease.stateStore().snapshot()).isEmpty();
        });

        assertThat(lease.stateStore().snapshot()).isEqualTo(Map.of("last", "1"));
    }

    @Test
    void aPartitionFencesATransactionUntilItsWorkEnds() {
        Partition partition = await().until(() -> List.copyOf(partitions.held()), held -> !held.isEmpty())
                .get(0);
        Runnable restart = () -> TestLease.outsideTransaction(() -> partitions.replaceCheckpoints(0, Map.of()));

        store(1, partition.state(), () -> {});
        assertThatThrownBy(() -> store(2, partition.state(), restart)).isInstanceOf(NotHolderException.class);
        assertThatThrownBy(partition.state()::fence).isInstanceOf(NotHolderException.class);

        assertThat(rows()).containsExactly(1);
    }

    @Test
    void withoutATransactionOnlyTheTermIsChecked(TestLease lease) {
        LeaderState ofTerm = lease.grant().current().orElseThrow().state();
        ofTerm.fence();
        lease.fence();

        assertThatThrownBy(ofTerm::fence).isInstanceOf(NotHolderException.class);
    }

    @Test
    void aReadOnlyTransactionIsRefusedAsInProduction(TestLease lease, @Autowired PlatformTransactionManager manager) {
        TransactionTemplate readOnly = new TransactionTemplate(manager);
        readOnly.setReadOnly(true);
        lease.grant();

        assertThatIllegalStateException()
                .isThrownBy(() -> readOnly.executeWithoutResult(transaction -> state.fence()))
                .withMessageContaining("read-only");
    }

    @Test
    void outsideATestAStateThatFencesNothingStillThrows(@TempDir Path directory) {
        new ApplicationContextRunner()
                .withUserConfiguration(Application.class)
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues("lease.name=orders", "lease.ttl=1h", "lease.file.path=" + directory)
                .run(context -> {
                    LeaderLease lease = context.getBean(LeaderLease.class);
                    await().until(lease::isHeld);

                    assertThatIllegalStateException()
                            .isThrownBy(lease.state()::fence)
                            .withMessageContaining("has to be called in a transaction");
                    assertThatIllegalStateException()
                            .isThrownBy(() -> context.getBean(TransactionTemplate.class)
                                    .executeWithoutResult(
                                            transaction -> lease.state().fence()))
                            .withMessageContaining("can't be fenced");
                });
    }

    private void store(int id, LeaderState fenced, Runnable beforeCommit) {
        transactions.executeWithoutResult(transaction -> {
            jdbc.update("insert into orders values (?)", id);
            fenced.fence();
            beforeCommit.run();
        });
    }

    private List<Integer> rows() {
        return jdbc.queryForList("select id from orders", Integer.class);
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({
        DataSourceAutoConfiguration.class,
        DataSourceTransactionManagerAutoConfiguration.class,
        JdbcTemplateAutoConfiguration.class,
        TransactionAutoConfiguration.class
    })
    static class Application {}
}
