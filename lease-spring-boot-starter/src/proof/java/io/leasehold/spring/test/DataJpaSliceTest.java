package io.leasehold.spring.test;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.NotHolderException;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestPropertySource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

@DataJpaTest(
        properties = {"lease.name=orders", "lease.listeners=prices", "lease.state.store=jdbc"},
        showSql = false)
@ContextConfiguration(classes = DataJpaSliceTest.Application.class)
@LeaseTest
@TestPropertySource(properties = "lease.ttl=1h")
@DirtiesContext
class DataJpaSliceTest {
    @Autowired
    private Importer importer;

    @Autowired
    private JdbcTemplate jdbc;

    @Autowired
    private LeaderState state;

    @RepeatedTest(2)
    void onlyTheLeaderWritesInTheTransactionOfTheTest(TestLease lease) {
        importer.store(1, () -> {});
        lease.grant();
        assertThat(state.entries()).isEmpty();
        importer.store(2, () -> state.commit("last", "2"));

        assertThat(rows()).containsExactly(2);
        assertThat(state.get("last")).contains("2");
    }

    @Test
    @Transactional(propagation = Propagation.NOT_SUPPORTED)
    void noRowIsCommittedAfterTheFence(TestLease lease) {
        lease.grant();
        assertThatThrownBy(() -> importer.store(3, lease::fence)).isInstanceOf(NotHolderException.class);
        importer.store(4, () -> {});

        assertThat(rows()).isEmpty();
    }

    @Test
    void theApplicationFencesTheTransactionOfTheTest(TestLease lease) {
        lease.grant();
        importer.store(5, state::fence);
        lease.revoke();

        assertThat(rows()).containsExactly(5);
        assertThatThrownBy(state::fence).isInstanceOf(NotHolderException.class);
    }

    private List<Integer> rows() {
        return jdbc.queryForList("select id from purchase", Integer.class);
    }

    @Entity(name = "purchase")
    static class Purchase {
        @Id
        int id;
    }

    static class Importer {
        private final EntityManager entities;

        Importer(EntityManager entities) {
            this.entities = entities;
        }

        @LeaderOnly(onStandby = SKIP)
        @Transactional
        public void store(int id, Runnable beforeCommit) {
            Purchase purchase = new Purchase();
            purchase.id = id;
            entities.persist(purchase);
            entities.flush();
            beforeCommit.run();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Importer.class)
    static class Application {}
}
