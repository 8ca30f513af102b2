package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.store.LeaseStore;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisURI;
import io.lettuce.core.protocol.CommandHandler;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.Closeable;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("servers")
class RedisActivationsTest {
    @Test
    void theFirstCommandWaitsUntilItsConnectionIsActive() throws Exception {
        try (RedisServer server = new RedisServer()) {
            server.start();
            try (RedisStores stores = RedisStores.to(
                    RedisURI.create("127.0.0.1", server.port()),
                    new RedisStores.Options("lease:", Duration.ofMinutes(1)),
                    ClientOptions.create(),
                    ClientResources.builder().nettyCustomizer(new LateActivation()))) {
                LeaseStore store = stores.lease("orders");
                assertThat(store.read().epoch()).isZero();
                AtomicBoolean subscribed = new AtomicBoolean();
                try (Closeable watch = store.watch(() -> subscribed.set(true))) {
                    await().untilTrue(subscribed);
                }
            }
        }
    }

    private static final class LateActivation implements NettyCustomizer {
        @Override
        public void afterChannelInitialized(Channel channel) {
            String commands = channel.pipeline().context(CommandHandler.class).name();
            channel.pipeline().addBefore(commands, "late", new ChannelInboundHandlerAdapter() {
                @Override
                public void channelActive(ChannelHandlerContext context) {
                    Future<?> unused =
                            context.executor().schedule(context::fireChannelActive, 300, TimeUnit.MILLISECONDS);
                }
            });
        }
    }
}
