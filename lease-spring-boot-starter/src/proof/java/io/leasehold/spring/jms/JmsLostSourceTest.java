package io.leasehold.spring.jms;

import io.leasehold.faults.FaultProxy;
import io.leasehold.faults.Ports;
import io.leasehold.spring.support.ListeningReplica;
import io.leasehold.spring.support.LostSourceContract;
import jakarta.jms.JMSException;
import jakarta.jms.Message;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.jms.listener.SessionAwareMessageListener;

@NullMarked
class JmsLostSourceTest extends LostSourceContract {
    private static final int PORT = Ports.reserve();

    JmsLostSourceTest() {
        super(new JmsTechnology(false, "tcp://127.0.0.1:" + PORT));
    }

    @Override
    protected FaultProxy newRoute() throws IOException {
        return new FaultProxy(PORT);
    }

    /** An attempt to connect waits for the call timeout, and a stop waits for that attempt. */
    @Override
    protected List<String> connectingTo(int port) {
        return List.of("spring.artemis.broker-url=tcp://127.0.0.1:" + port
                + "?useTopologyForLoadBalancing=false&callTimeout=2000${timeouts:}");
    }

    @Test
    @Tag("full")
    void theStandbyTakesOverFromASilentSource() {
        theStandbyTakesOverIfTheSourceGoesSilent("timeouts=&clientFailureCheckPeriod=500&connectionTTL=2000");
    }

    /** The container drops its consumer after such an exception, and backs off as it does after a lost connection. */
    @Test
    @Tag("full")
    void aListenerThatThrowsJmsExceptionsIsLeftAlone() {
        ListeningReplica leader = startLeader((lease, text) -> {}, "spring.jms.listener.min-concurrency=1");
        AtomicInteger calls = new AtomicInteger();
        DefaultMessageListenerContainer container = (DefaultMessageListenerContainer) leader.container();
        container.setRecoveryInterval(1000);
        Object unguarded = (SessionAwareMessageListener<Message>) (message, session) -> {
            calls.incrementAndGet();
            throw new JMSException("invalid");
        };
        container.setMessageListener(unguarded);

        assertThatItIsLeftAlone(leader, () -> {
            int before = calls.get();
            publishUntil(() -> calls.get() > before);
        });
    }
}
