package io.leasehold.spring.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.ListeningReplica;
import io.leasehold.spring.support.MessageMeters;
import io.micrometer.core.instrument.MeterRegistry;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.data.redis.connection.Message;
import org.springframework.data.redis.connection.MessageListener;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.listener.ChannelTopic;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;

class RedisTest extends ListenerContract {

    RedisTest() {
        super(new RedisTechnology());
    }

    @Test
    void theMessagesOfAListenerBeanAreCounted() {
        ListeningReplica leader = startWith(context -> {
            context.registerBean(Failing.class);
            context.registerBean("channel", RedisMessageListenerContainer.class, () -> {
                var container = new RedisMessageListenerContainer();
                container.setConnectionFactory(context.getBean(RedisConnectionFactory.class));
                container.addMessageListener(context.getBean(Failing.class), ChannelTopic.of(destination()));
                return container;
            });
        });
        MeterRegistry meters = MessageMeters.of(leader.context()).registry();

        await().untilAsserted(() -> {
            handleOneMore(leader);
            assertThat(meters.find("lease.messages.failed").functionCounters())
                    .filteredOn(counter -> counter.count() > 0)
                    .map(counter -> counter.getId().getTag("listener"))
                    .containsExactly("RedisTest.Failing.onMessage");
        });
    }

    static class Failing implements MessageListener {
        @Override
        @LeaderOnly
        public void onMessage(Message message, byte @Nullable [] pattern) {
            throw new IllegalStateException("The database is away");
        }
    }
}
