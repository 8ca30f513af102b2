package io.leasehold.spring.redis;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.net.SocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * The connections for subscriptions of a Lettuce client. Lettuce reconnects them without notifying the container, and
 * the container doesn't expose its own. Thread-safe.
 */
final class LettuceSubscriptions implements RedisConnectionStateListener {
    private final Set<RedisChannelHandler<?, ?>> connections = ConcurrentHashMap.newKeySet();
    private @Nullable AbstractRedisClient watched;

    /** To be called before each start, because a factory that was restarted has a new client. */
    synchronized void watch(@Nullable RedisConnectionFactory factory) {
        if (factory instanceof LettuceConnectionFactory lettuce && lettuce.isRunning()) {
            AbstractRedisClient client = lettuce.getRequiredNativeClient();
            if (!client.equals(watched)) {
                watched = client;
                client.addListener(this);
            }
        }
    }

    @Override
    public void onRedisConnected(RedisChannelHandler<?, ?> connection, SocketAddress address) {
        if (connection instanceof StatefulRedisPubSubConnection) {
            connections.removeIf(RedisChannelHandler::isClosed);
            connections.add(connection);
        }
    }

    /** One lost connection isn't enough, because it may lead to another server, such as a sentinel. */
    boolean areAllLost() {
        List<RedisChannelHandler<?, ?>> used =
                connections.stream().filter(each -> !each.isClosed()).toList();
        return !used.isEmpty() && used.stream().noneMatch(RedisChannelHandler::isOpen);
    }
}
