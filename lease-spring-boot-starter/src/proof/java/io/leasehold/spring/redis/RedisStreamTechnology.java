package io.leasehold.spring.redis;

import io.leasehold.redis.RedisServer;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.ListenerTechnology;
import io.leasehold.spring.support.RedisProperties;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.stream.MapRecord;
import org.springframework.data.redis.connection.stream.ReadOffset;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamMessageListenerContainerOptions;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequest;

/** Streams of Redis, read without a group: each replica reads what is added while it does. */
final class RedisStreamTechnology implements ListenerTechnology {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    private final RedisServer server = new RedisServer();
    private final AtomicInteger errors = new AtomicInteger();

    int errors() {
        return errors.get();
    }

    int port() {
        return server.port();
    }

    @Override
    public void startBroker() throws Exception {
        server.start();
    }

    @Override
    public void stopBroker() throws Exception {
        server.close();
    }

    @Override
    public boolean keepsMessages() {
        return false;
    }

    @Override
    public String[] properties() {
        return RedisProperties.of(server);
    }

    @Override
    public void addListener(GenericApplicationContext context, Consumer<String> handler) {
        context.registerBean("orders", StreamMessageListenerContainer.class, () -> {
            GuardedStreamMessageListenerContainer<String, MapRecord<String, String, String>> container =
                    GuardedStreamMessageListenerContainer.of(StreamMessageListenerContainer.create(
                            context.getBean(RedisConnectionFactory.class),
                            context.getEnvironment().containsProperty("default-poll")
                                    ? StreamMessageListenerContainerOptions.builder()
                                            .build()
                                    : options()));
            String stream = context.getEnvironment().getRequiredProperty("destination");
            boolean cancels = context.getEnvironment().containsProperty("cancel-on-error");
            container.register(
                    StreamReadRequest.builder(StreamOffset.create(stream, ReadOffset.latest()))
                            .cancelOnError(error -> cancels || error instanceof ListenerContract.Fatal)
                            .errorHandler(this::backOff)
                            .build(),
                    entry -> handler.accept(entry.getValue().get("text")));
            return container;
        });
    }

    @Override
    public void send(ApplicationContext context, String destination, String text) {
        context.getBean(StringRedisTemplate.class).opsForStream().add(destination, Map.of("text", text));
    }

    @Override
    public SmartLifecycle container(ApplicationContext context) {
        return context.getBean("orders", SmartLifecycle.class);
    }

    @Override
    public void publish(String destination, String text) {
        server.command("XADD", destination, "*", "text", text);
    }

    static StreamMessageListenerContainerOptions<String, MapRecord<String, String, String>> options() {
        return StreamMessageListenerContainerOptions.builder()
                .pollTimeout(POLL_TIMEOUT)
                .build();
    }

    private void backOff(Throwable error) {
        errors.incrementAndGet();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
    }
}
