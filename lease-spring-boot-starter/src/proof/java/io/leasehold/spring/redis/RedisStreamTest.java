package io.leasehold.spring.redis;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.ListenerContract;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.stream.MapRecord;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.stream.StreamListener;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;

class RedisStreamTest extends ListenerContract {

    RedisStreamTest() {
        super(new RedisStreamTechnology());
    }

    @Test
    void aFailedContainerIsRestartedAndThenLeavesTheLease() {
        aFailedContainerIsRestartedAndThenLeavesTheLease(container -> {});
    }

    @Test
    void theContainerOfAListenerBeanFollows() {
        theContainerOfAnAnnotatedMethodFollows(Plain.class, OwnContainer.class);
    }

    static class Plain implements StreamListener<String, MapRecord<String, String, String>> {
        private final Inbox inbox;

        Plain(Inbox inbox) {
            this.inbox = inbox;
        }

        @LeaderOnly
        @Override
        public void onMessage(MapRecord<String, String, String> entry) {
            inbox.texts.add(entry.getValue().get("text"));
        }
    }

    static class OwnContainer {
        @Bean
        StreamMessageListenerContainer<?, ?> own(
                RedisConnectionFactory connections,
                ObjectProvider<Plain> listener,
                @Value("${destination}-own") String source) {
            var container = GuardedStreamMessageListenerContainer.of(
                    StreamMessageListenerContainer.create(connections, RedisStreamTechnology.options()));
            container.receive(StreamOffset.fromStart(source), listener.getObject());
            return container;
        }
    }
}
