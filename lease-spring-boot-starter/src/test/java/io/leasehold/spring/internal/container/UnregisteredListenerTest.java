package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.support.Replica;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

@NullMarked
@Tag("slow")
class UnregisteredListenerTest {

    /** Each registry lists an id, and no longer has its container. */
    @Test
    void aListenerThatIsUnregisteredDuringTheSearchIsOmitted() {
        RabbitListenerEndpointRegistry rabbit = mock();
        KafkaListenerEndpointRegistry kafka = mock();
        when(rabbit.getListenerContainerIds()).thenReturn(Set.of("orders"));
        when(kafka.getListenerContainerIds()).thenReturn(Set.of("payments"));

        try (Replica replica = Replica.start(MemoryStores.lease(), context -> {
            context.registerBean(RabbitListenerEndpointRegistry.class, () -> rabbit);
            context.registerBean(KafkaListenerEndpointRegistry.class, () -> kafka);
        })) {
            assertThat(Set.of("leaseRabbitListeners", "leaseKafkaListeners"))
                    .allSatisfy(name -> assertThat(replica.context()
                                    .getBean(name, ListenerSource.class)
                                    .containers())
                            .isEmpty());
        }
    }
}
