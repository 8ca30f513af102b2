package io.leasehold.spring.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.Application;
import io.leasehold.spring.support.BootModules;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroup;

/** What the actuator says over HTTP, with Spring Boot's own auto-configurations. */
@Tag("slow")
class ActuatorTest {
    private static final String LEADER = "management.health.leader.enabled=true";

    private final LeaseStore store = MemoryStores.lease();

    @Test
    void theLeaderGroupIsUpOnTheHolderAloneAndAStandbyStaysHealthy() throws Exception {
        try (Application holder = leading(LEADER);
                Application standby = new Application(store, LEADER)) {
            await().until(() -> standby.lease().status().epoch() == 1);

            assertThat(holder.get("/health/leader").statusCode()).isEqualTo(200);
            assertThat(holder.get("/health/leader").body())
                    .contains("\"status\":\"UP\"", "\"leaseLeader\"", "\"role\":\"leader\"");
            assertThat(holder.get("/health").statusCode()).isEqualTo(200);

            assertThat(standby.get("/health/leader").statusCode()).isEqualTo(503);
            assertThat(standby.get("/health/leader").body())
                    .contains("\"status\":\"OUT_OF_SERVICE\"", "\"role\":\"standby\"");
            assertThat(standby.get("/health").statusCode()).isEqualTo(200);
            assertThat(standby.get("/health").body())
                    .contains("\"status\":\"UP\"", "\"lease\"", "\"role\":\"standby\"", "\"groups\":[", "\"leader\"")
                    .doesNotContain("leaseLeader", "OUT_OF_SERVICE");
        }
    }

    @Test
    void theLeaderGroupFollowsAHandOver() throws Exception {
        try (Application first = leading(LEADER);
                Application second = new Application(store, LEADER)) {
            first.lease().stepDown();
            await().until(() -> second.get("/health/leader").statusCode() == 200);
            assertThat(first.get("/health/leader").statusCode()).isEqualTo(503);
        }
    }

    @Test
    void withoutBeingAskedForThereIsNoLeaderGroup() throws Exception {
        try (Application holder = leading()) {
            assertThat(holder.get("/health/leader").statusCode()).isEqualTo(404);
            assertThat(holder.get("/health").body()).doesNotContain("leader\"]", "leaseLeader");
        }
    }

    @Test
    void aLeaderGroupOfTheApplicationsOwnIsLeftAsItIs() throws Exception {
        try (Application standby = standby(LEADER, "management.endpoint.health.group.leader.include=lease")) {
            assertThat(standby.get("/health/leader").statusCode()).isEqualTo(200);
            assertThat(standby.get("/health/leader").body())
                    .contains("\"lease\"")
                    .doesNotContain("leaseLeader");
        }
    }

    /** Otherwise a standby would be out of service there, too. */
    @Test
    void aGroupHasTheLeadersHealthOnlyIfItNamesIt() throws Exception {
        String group = "management.endpoint.health.group.";
        try (Application standby = standby(
                LEADER, group + "all.include=*", group + "most.exclude=lease", group + "own.include=leaseLeader")) {
            assertThat(standby.get("/health/all").statusCode()).isEqualTo(200);
            assertThat(standby.get("/health/most").statusCode()).isEqualTo(200);
            assertThat(standby.get("/health/own").statusCode()).isEqualTo(503);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"liveness", "readiness"})
    void theLeaseIsNoPartOfTheProbes(String probe) throws Exception {
        try (Application standby = standby(LEADER, "management.endpoint.health.probes.enabled=true")) {
            assertThat(standby.get("/health/" + probe).statusCode()).isEqualTo(200);
            HealthEndpointGroup group = Objects.requireNonNull(standby.groups().get(probe));
            assertThat(List.of(probe + "State", "lease", "leaseLeader"))
                    .filteredOn(group::isMember)
                    .containsExactly(probe + "State");
        }
    }

    @Test
    void eachOfSeveralLeasesHasAPathForItsLeader(@TempDir Path directory) throws Exception {
        try (Application application = new Application(
                store,
                LEADER,
                "management.endpoint.health.show-details=never",
                "lease.file.path=" + directory,
                "lease.leases.orders.ttl=1h",
                "lease.leases.invoices.ttl=1h")) {
            BeanFactoryAnnotationUtils.qualifiedBeanOfType(
                            application.context().getBeanFactory(), LeaderLease.class, "invoices")
                    .rest(Duration.ofHours(1));
            String leaders = "/health/leader/leaseLeader/";
            await().until(() -> application.get(leaders + "orders").statusCode() == 200
                    && application.get(leaders + "invoices").statusCode() == 503);
        }
    }

    @Test
    void aManagementPortOfItsOwnServesHealthInfoAndMeters() throws Exception {
        try (Application holder = leading(LEADER, "management.server.port=0", BootModules.forActuator("micrometer"))) {
            assertThat(holder.port()).isNotEqualTo(holder.serverPort());
            assertThat(holder.get("/health").body()).contains("\"role\":\"leader\"");
            assertThat(holder.get("/health/leader").statusCode()).isEqualTo(200);
            assertThat(holder.get("/info").body())
                    .contains("\"lease\":{\"name\":\"orders\",\"holder\":\""
                            + holder.lease().status().holder() + "\",\"role\":\"leader\"}");
            await().until(() -> holder.get("/prometheus")
                    .body()
                    .lines()
                    .anyMatch(line -> line.startsWith(
                            "lease_start_seconds_count{error=\"none\",name=\"orders\",outcome=\"started\"} 1")));
            assertThat(holder.get("/prometheus").body())
                    .contains("lease_role{name=\"orders\"} 1.0", "lease_handover_seconds_count{name=\"orders\"} 0");
        }
    }

    @Test
    void theInfoCanBeDisabled() throws Exception {
        try (Application holder = leading("management.info.lease.enabled=false")) {
            assertThat(holder.get("/info").body()).doesNotContain("orders");
        }
    }

    private Application leading(String... properties) {
        Application application = new Application(store, properties);
        await().until(application.lease()::isHeld);
        return application;
    }

    /** A standby, with somebody else who leads. */
    private Application standby(String... properties) {
        LeaderLease other = new LeaderLease(LeaseSettings.builder("orders").build(), store, null);
        other.start();
        await().until(other::isHeld);
        Application application = new Application(store, properties);
        await().until(() -> application.lease().status().epoch() == 1);
        return application.closing(other);
    }
}
