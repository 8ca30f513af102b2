package io.leasehold.sample.salesforce;

import static io.leasehold.sample.salesforce.FakeSalesforce.CORRUPTED;
import static io.leasehold.sample.salesforce.FakeSalesforce.ids;
import static io.leasehold.sample.salesforce.FakeSalesforce.position;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.leasehold.LeaderLease;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.context.ConfigurableApplicationContext;

/** Positions, flow control and failed events, with a fixed token. */
@Tag("slow")
class SalesforceSubscriberTest extends SubscriberFixture {
    @Test
    void aFirstStartStoresTheRetainedEventsUnchanged() {
        salesforce.publish(2);
        awaitPosition(start(), 2);

        assertThat(salesforce.starts()).containsExactly("EARLIEST");
        assertThat(stored()).isEqualTo(ids(1, 2));
        assertThat(jdbc.sql("select * from salesforce_events where event_id = 'event 2'")
                        .query()
                        .singleRow())
                .containsEntry("REPLAY_ID", position(2))
                .containsEntry("SCHEMA_ID", "schema 1")
                .containsEntry("PAYLOAD", salesforce.payload(2));
    }

    @Test
    void aHandOverDuringABacklogLosesAndRepeatsNothing() {
        // On H2, the standby finds the release only when it polls.
        properties.put("lease.renew-interval", "4s");
        ConfigurableApplicationContext leader = start();
        await(() -> salesforce.openCalls() == 1);
        ConfigurableApplicationContext standby = start();
        salesforce.publish(250);
        awaitPosition(leader, 250);

        salesforce.publish(1000);
        leader.getBean(LeaderLease.class).stepDown();
        await(() -> salesforce.starts().size() == 2);
        salesforce.publish(1);

        awaitPosition(standby, 1251);
        assertThat(stored()).isEqualTo(ids(1, 1251));
        assertThat(salesforce.starts()).hasSize(2).last().asString().startsWith("CUSTOM");
    }

    @Test
    void aBatchOfLargeEventsDoesNotBlockTheTopic() {
        salesforce.setPayloadSize(1_000_000);
        salesforce.publish(5);

        awaitPosition(start(), 5);
    }

    @Test
    void aBacklogIsRequestedOnlyAsItCommits() {
        salesforce.limitRequestsBy(() -> jdbc.sql("select count(*) from salesforce_events")
                .query(Integer.class)
                .single());
        salesforce.publish(1234);
        awaitPosition(start(), 1234);

        assertThat(stored()).isEqualTo(ids(1, 1234));
        assertThat(salesforce.starts()).containsExactly("EARLIEST");
    }

    @Test
    void aKeepAliveMovesThePositionOnlyIfItHasAReplayId() {
        salesforce.publish(1);
        ConfigurableApplicationContext leader = start();
        awaitPosition(leader, 1);

        salesforce.keepAlive();
        awaitPosition(leader, 2);
        salesforce.keepAliveWithoutReplayId();
        salesforce.expireThrough(1);
        salesforce.completeCalls();

        await(() -> salesforce.openCalls() == 1);
        assertThat(salesforce.starts()).containsExactly("EARLIEST", "CUSTOM 2");
    }

    @Test
    void anExpiredReplayIdLeadsToTheOldestEventEvenIfTheFirstStartIsLatest(CapturedOutput output) {
        properties.put("salesforce.start-at", "latest");
        salesforce.publish(1);
        ConfigurableApplicationContext leader = start();
        await(() -> salesforce.openCalls() == 1);
        salesforce.publish(1);
        awaitPosition(leader, 2);
        leader.close();
        salesforce.publish(3);
        salesforce.expireThrough(3);

        awaitPosition(start(), 5);

        assertThat(salesforce.starts()).containsExactly("LATEST", "CUSTOM 2", "EARLIEST");
        assertThat(stored()).containsExactly("event 2", "event 4", "event 5");
        assertThat(output).contains("has given up the position");
    }

    @Test
    void onlyARejectedReplayIdForgetsThePosition() {
        salesforce.publish(1);
        awaitPosition(start(), 1);

        salesforce.refuseNextCall(Status.INVALID_ARGUMENT, null);
        salesforce.refuseNextCall(
                Status.INVALID_ARGUMENT, CORRUPTED.replace("replayid.corrupted", "requested.events.invalid"));
        salesforce.refuseNextCall(Status.UNAUTHENTICATED, "sfdc.platform.eventbus.grpc.service.auth.error");
        salesforce.refuseNextCall(Status.UNAVAILABLE, CORRUPTED);
        salesforce.refuseNextCall(Status.INVALID_ARGUMENT, CORRUPTED.replace("corrupted", "validation.failed"));
        salesforce.completeCalls();

        await(() -> salesforce.openCalls() == 1);
        assertThat(salesforce.starts())
                .containsExactly("EARLIEST", "CUSTOM 1", "CUSTOM 1", "CUSTOM 1", "CUSTOM 1", "CUSTOM 1", "EARLIEST");
    }

    @Test
    void anEventThatFailsRollsBackItsBatchAndIsNotSkipped() {
        ConfigurableApplicationContext leader = startWithABacklogThatFailsAtEvent3();

        await(() -> salesforce.starts().size() > 2);
        assertThat(stored()).isEqualTo(ids(1, 2));

        repairEvent3();
        awaitPosition(leader, 201);
        assertThat(stored()).isEqualTo(ids(1, 201));
    }

    @Test
    void anEventThatKeepsFailingCostsOneDeliveryForEachAttempt() {
        startWithABacklogThatFailsAtEvent3();

        await(() -> salesforce.starts().size() >= 5);

        // The second call commits event 2, and fails at event 3.
        assertThat(salesforce.batches().subList(1, 5))
                .containsExactly(List.of(1, 1), List.of(1), List.of(1), List.of(1));
    }

    @Test
    void theWindowIsFullAgainAfterTheEventsOfTheFailedBatch() {
        ConfigurableApplicationContext leader = startWithABacklogThatFailsAtEvent3();
        await(() -> salesforce.starts().size() > 2);

        repairEvent3();
        awaitPosition(leader, 201);

        // The failed batch had the events 2 to 31. The fake divides a window into batches of 30.
        List<List<Integer>> calls = salesforce.batches();
        List<Integer> last = calls.get(calls.size() - 1);
        assertThat(last).startsWith(Collections.nCopies(29, 1).toArray(Integer[]::new));
        assertThat(last.subList(29, 33)).containsExactly(30, 30, 30, 10);
    }

    @Test
    @Tag("full")
    void anEventThatKeepsFailingCostsOneDeliveryInALaterTermToo() {
        // The release has to succeed, and its timeout is half the renew interval.
        properties.putAll(
                Map.of("lease.start-attempts", "2", "lease.renew-interval", "4s", "lease.retry-delay", "20ms"));
        ConfigurableApplicationContext leader = startWithABacklogThatFailsAtEvent3();
        LeaderLease lease = leader.getBean(LeaderLease.class);

        await(() -> lease.current().filter(term -> term.epoch() > 1).isPresent());
        int earlier = salesforce.starts().size();
        await(() -> salesforce.starts().size() > earlier);

        assertThat(salesforce.batches().get(earlier)).containsExactly(1);
    }

    @Test
    void aStepDownCancelsTheCallOnASilentTopic() {
        ConfigurableApplicationContext leader = start();
        await(() -> salesforce.openCalls() == 1);

        leader.getBean(LeaderLease.class).stepDown();

        await(() -> salesforce.cancelledCalls() == 1);
        assertThat(salesforce.starts()).hasSize(1);
    }

    @Test
    void theTokenIsNotLoggedAtDebug(CapturedOutput output) {
        ConfigurableApplicationContext leader = start();
        await(() -> salesforce.openCalls() == 1);
        LoggingSystem logging = leader.getBean(LoggingSystem.class);
        logging.setLogLevel("io.grpc", LogLevel.DEBUG);
        try {
            salesforce.completeCalls();
            await(() -> salesforce.openCalls() == 1);
        } finally {
            logging.setLogLevel("io.grpc", null);
        }

        assertThat(output).doesNotContain(FakeSalesforce.TOKEN);
        assertThat(leader.getBean(SalesforceProperties.class).toString()).doesNotContain(FakeSalesforce.TOKEN);
    }

    @Test
    void aTokenWithALineBreakIsRefusedWithoutBeingShown() {
        properties.put("salesforce.access-token", FakeSalesforce.TOKEN + "\n");

        assertThatThrownBy(this::start).rootCause().hasMessageStartingWith("Set salesforce.access-token");
    }

    @Test
    void theTokenIsSentOnlyOverTlsByDefault(CapturedOutput output) {
        properties.remove("salesforce.plaintext");
        start();

        await(() -> output.getAll().contains("stream salesforce failed, attempt 1"));
        assertThat(output).contains("SslHandler");
        assertThat(salesforce.starts()).isEmpty();
    }

    @Test
    void theEndpointHasNoDefault() {
        properties.remove("salesforce.endpoint");

        assertThatThrownBy(this::start).rootCause().hasMessageStartingWith("Set salesforce.endpoint");
    }

    private ConfigurableApplicationContext startWithABacklogThatFailsAtEvent3() {
        salesforce.publish(1);
        ConfigurableApplicationContext leader = start();
        awaitPosition(leader, 1);
        jdbc.sql("alter table salesforce_events add constraint poison check (event_id <> 'event 3')")
                .update();
        salesforce.publish(200);
        return leader;
    }

    private void repairEvent3() {
        jdbc.sql("alter table salesforce_events drop constraint poison").update();
    }
}
