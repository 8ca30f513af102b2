package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verifyNoInteractions;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.grpc.Status;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The leader has no listener, so each request to the server is from the standby. */
@NullMarked
class PubSubWarmUpTest {
    private final LeaseStore store = MemoryStores.lease();

    @ParameterizedTest
    @CsvSource({"CONTAINER, OK", "ROLE, OK", "BINDING_NAME, OK", "CONTAINER, UNAVAILABLE", "ROLE, PERMISSION_DENIED"})
    void aStandbyWarmsUpWithoutMessagesAndTakesOverWhateverTheAnswerWas(PubSubSetUp setUp, Status.Code answer) {
        try (PubSubServer server = new PubSubServer();
                Replica leader = startLeader()) {
            server.answerProbesWith(answer.toStatus());
            List<String> messages = server.publish(1);
            try (MessagingInstance standby = setUp.start(server, store)) {
                standby.work().proceed();

                await().until(() -> server.probes() > 0);
                assertThat(server.requestedStreams()).isZero();
                assertThat(server.requestedPolls()).isZero();
                assertThat(standby.work().begun).hasValue(0);

                leader.context().close();
                await().until(() -> server.acknowledged().equals(messages));
            }
        }
    }

    /** The warm-up would ask the template for its factory before the start returns. */
    @Test
    void aTestsMockSeesNothingOnAStandby() {
        PubSubTemplate template = mock();
        try (Replica _ = startLeader();
                Replica standby = Replica.start(store, context -> {
                    context.getBeanFactory().registerSingleton(TestDetection.MARK, true);
                    context.registerBean(
                            PubSubListenerContainer.class,
                            () -> new PubSubListenerContainer(template, "orders", message -> {}));
                })) {
            assertThat(standby.lease().isHeld()).isFalse();
            verifyNoInteractions(template);
        }
    }

    private Replica startLeader() {
        Replica leader = Replica.start(store);
        await().until(leader.lease()::isHeld);
        return leader;
    }
}
