package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import io.leasehold.LeaseOperation;
import io.leasehold.LeaseOutcome;
import io.leasehold.LeasePhase;
import io.leasehold.LeaseStatus;
import io.leasehold.spring.GuardedRedisMessageListenerContainer;
import io.leasehold.spring.GuardedStreamMessageListenerContainer;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStage;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.UnsuitableListenerException;
import io.leasehold.spring.observation.DefaultLeaseObservationConvention;
import io.leasehold.spring.observation.LeaseObservationContext;
import io.leasehold.spring.observation.LeaseObservationConvention;
import io.leasehold.spring.test.TestLease;
import io.leasehold.spring.test.TestLeaseConfiguration;
import io.leasehold.state.LeaderState;
import io.micrometer.common.KeyValues;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.redis.connection.DefaultMessage;
import org.springframework.data.redis.connection.MessageListener;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.listener.ChannelTopic;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.util.ClassUtils;

/** Uses the starter and its test kit with the API of release 29346d7. */
class SpringProgram {
    static void observationConvention() {
        LeaseObservationConvention convention = new DefaultLeaseObservationConvention() {
            @Override
            public String getName(LeaseOperation operation) {
                return "shop." + super.getName(operation);
            }

            @Override
            public KeyValues getLowCardinalityKeyValues(LeaseObservationContext context) {
                boolean acknowledged = context.getOutcome() == LeaseOutcome.ACKNOWLEDGED;
                return super.getLowCardinalityKeyValues(context).and("durable", String.valueOf(acknowledged));
            }
        };
        application().withBean(LeaseObservationConvention.class, () -> convention).run(context -> {
            context.getBean(TestLease.class).grant();
            context.getBean("leaderState", LeaderState.class).commit("orders", "1");
            MeterRegistry meters = context.getBean(MeterRegistry.class);
            String[] tags = {"name", "orders", "outcome", "acknowledged", "durable", "true"};
            await().until(() -> meters.find("shop.lease.commit").tags(tags).timer() != null);
            assertThat(meters.find("lease.commit").timer()).isNull();
            await().until(() -> meters.get("lease.renewals").tag("outcome", "confirmed").functionCounter().count() > 0);
        });
    }

    static void unsuitableListener() {
        application()
                .withPropertyValues("lease.listeners=unknown")
                .run(context -> assertThat(context).getFailure().rootCause().isInstanceOf(UnsuitableListenerException.class));
    }

    static void status() {
        application().run(context -> {
            context.getBean(TestLease.class).grant();
            LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
            await().until(() -> lifecycle.lease().status().phase() == LeasePhase.HOLDING);
            ListenersStage stage = lifecycle.listeners().status().stage();
            assertThat(stage).isEqualTo(ListenersStage.STARTED);
            assertThat(lifecycle.listeners().skippedCalls()).isZero();
            Duration zero = Duration.ZERO;
            assertThat(new ListenersStatus(stage, zero, List.of(), List.of(), 3, null).inFlight()).isEqualTo(3);
            assertThat(new LeaseStatus(LeasePhase.HOLDING, "a", 1, "a", zero, null, zero, 0, 0, true, null, null).role())
                    .isEqualTo("leader");
        });
    }

    static void redisChannel(int port) {
        class Channels extends GuardedRedisMessageListenerContainer {
            void deliverLate(MessageListener listener) {
                processMessage(listener, new DefaultMessage(new byte[1], new byte[1]), new byte[1]);
            }
        }
        LettuceConnectionFactory redis = new LettuceConnectionFactory("127.0.0.1", port);
        MeterRegistry meters = new SimpleMeterRegistry();
        List<Double> inFlight = new CopyOnWriteArrayList<>();
        MessageListener listener = (message, pattern) -> inFlight.add(inFlight(meters));
        Channels container = new Channels();
        container.setConnectionFactory(redis);
        container.setMaxSubscriptionRegistrationWaitingTime(60_000);
        container.addMessageListener(listener, new ChannelTopic("orders"));
        listening(redis, meters).withBean(RedisMessageListenerContainer.class, () -> container).run(context -> {
            container.deliverLate(listener);
            assertThat(inFlight).isEmpty();
            assertThat(meters.get("lease.messages.refused").functionCounter().count()).isOne();

            context.getBean(TestLease.class).grant();
            new StringRedisTemplate(redis).convertAndSend("orders", "1");
            await().untilAsserted(() -> assertThat(inFlight).containsExactly(1.0));
        });
    }

    static void redisStream(int port) {
        LettuceConnectionFactory redis = new LettuceConnectionFactory("127.0.0.1", port);
        MeterRegistry meters = new SimpleMeterRegistry();
        List<Double> inFlight = new CopyOnWriteArrayList<>();
        var options = StreamMessageListenerContainer.StreamMessageListenerContainerOptions.builder()
                .pollTimeout(Duration.ofMillis(100))
                .build();
        var container = GuardedStreamMessageListenerContainer.of(StreamMessageListenerContainer.create(redis, options));
        container.receive(StreamOffset.fromStart("feed"), entry -> inFlight.add(inFlight(meters)));
        listening(redis, meters).withBean(StreamMessageListenerContainer.class, () -> container).run(context -> {
            new StringRedisTemplate(redis).opsForStream().add("feed", Map.of("number", "1"));
            assertThat(container.isRunning()).isFalse();

            context.getBean(TestLease.class).grant();
            await().untilAsserted(() -> assertThat(inFlight).containsExactly(1.0));
        });
    }

    private static double inFlight(MeterRegistry meters) {
        return meters.get("lease.messages.in.flight").gauge().value();
    }

    private static ApplicationContextRunner listening(LettuceConnectionFactory redis, MeterRegistry meters) {
        // The upgrade requires this property.
        return application(meters).withPropertyValues("lease.listeners=*").withBean(LettuceConnectionFactory.class, () -> redis);
    }

    private static ApplicationContextRunner application() {
        return application(new SimpleMeterRegistry());
    }

    private static ApplicationContextRunner application(MeterRegistry meters) {
        Class<?>[] starter = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> name.startsWith("io.leasehold."))
                .map(name -> ClassUtils.resolveClassName(name, null))
                .toArray(Class<?>[]::new);
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(starter))
                .withConfiguration(AutoConfigurations.of(ObservationAutoConfiguration.class, MetricsAutoConfiguration.class))
                .withUserConfiguration(TestLeaseConfiguration.class)
                .withBean(MeterRegistry.class, () -> meters)
                .withPropertyValues("lease.name=orders", "lease.ttl=1h", "lease.renew-interval=100ms", "lease.drain-timeout=30s");
    }
}
