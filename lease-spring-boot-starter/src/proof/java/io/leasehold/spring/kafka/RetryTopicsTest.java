package io.leasehold.spring.kafka;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.retrytopic.RetryTopicConfiguration;
import org.springframework.kafka.retrytopic.RetryTopicConfigurationBuilder;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** The containers that Spring Kafka adds to a listener for its retry and dead-letter topics. */
@NullMarked
class RetryTopicsTest {
    @AutoClose
    private static final KafkaTechnology KAFKA = new KafkaTechnology();

    private final String topic = "orders-" + UUID.randomUUID();
    private final Records records = new Records(ConcurrentHashMap.newKeySet(), new ConcurrentLinkedQueue<>());
    private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

    @TempDir
    Path directory;

    @BeforeAll
    static void startBroker() throws Exception {
        KAFKA.startBroker();
    }

    @AfterEach
    void close() {
        instances.forEach(ConfigurableApplicationContext::close);
    }

    @Test
    void handOversLoseNoRetriedRecord() {
        LeaderLease leader = start(Annotated.class).getBean(LeaderLease.class);
        await().until(leader::isHeld);
        LeaderLease standby = start(Annotated.class).getBean(LeaderLease.class);
        List<String> published = new ArrayList<>();
        for (int term = 0; term < 4; term++) {
            if (term > 0) {
                LeaderLease previous = leader;
                leader = standby;
                standby = previous;
                leader.rest(Duration.ZERO);
                standby.rest(Duration.ofDays(1));
                await().until(leader::isHeld);
            }
            for (int i = 0; i < 50; i++) {
                String text = (i % 5 == 0 ? "flaky " : "sound ") + published.size();
                published.add(text);
                KAFKA.publish(topic, text);
            }
            await().until(() -> records.seen().containsAll(published));
        }
        KAFKA.publish(topic, "poison");
        published.add("dead poison");

        await().untilAsserted(() -> assertThat(records.stored()).containsAll(published));
        assertThat(running(instances.get(0))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(classes = {Annotated.class, OnClass.class})
    void theyFollowAnAnnotatedListener(Class<?> listener) {
        assertThat(followers(start(listener), "shop")).containsExactly("orders", "orders-dlt", "orders-retry");
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "orders,orders-retry-0", "*"})
    void theyFollowANamedListener(String names) {
        assertThat(followers(start(Configured.class, "lease.listeners=" + names), "shop"))
                .containsExactly("orders", "orders-dlt", "orders-retry-0", "orders-retry-1");
    }

    @Test
    void theyArePausedWithTheirListener() {
        ApplicationContext context = start(Annotated.class);
        assertThat(followers(context, "shop")).hasSize(3);
        LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);

        await().until(() -> lifecycle.pause("orders"));
        assertThat(running(context)).isEmpty();

        lifecycle.resume("orders");
        await().until(() -> running(context).count() == 3);
    }

    @Test
    void theyAreNamedAndPausedWithAListenerThatHasNoId() {
        ApplicationContext context = start(WithoutId.class);
        String name = "retryTopicsTest.WithoutId.receive";
        assertThat(followers(context, "shop")).containsExactly(name, name + "-dlt", name + "-retry");

        await().until(() -> context.getBean(LeaderLifecycle.class).pause(name));
        assertThat(running(context)).isEmpty();
    }

    @Test
    void aNamedRetryContainerTakesNoOtherAlong() {
        assertThat(followers(start(Configured.class, "lease.listeners=orders-retry-0"), "shop"))
                .containsExactly("orders-retry-0");
    }

    @Test
    void oneThatAnotherLeaseNamesFollowsThatLease() {
        ApplicationContext context =
                start(Configured.class, "lease.leases.a.listeners=orders", "lease.leases.b.listeners=orders-retry-1");

        assertThat(followers(context, "a")).containsExactly("orders", "orders-dlt", "orders-retry-0");
        assertThat(followers(context, "b")).containsExactly("orders-retry-1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDeadLetterHandlerThatIsTurnedOffStaysOff(boolean othersStart) {
        ApplicationContext context =
                start(Annotated.class, "dlt=false", "spring.kafka.listener.auto-startup=" + othersStart);

        await().until(() ->
                context.getBean(LeaderLifecycle.class).listeners().stage() == ListenersStatus.Stage.STARTED);
        assertThat(running(context)).containsExactlyInAnyOrder("orders", "orders-retry");
    }

    private static Stream<String> running(ApplicationContext context) {
        return context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainers().stream()
                .filter(MessageListenerContainer::isRunning)
                .map(MessageListenerContainer::getListenerId);
    }

    private static List<String> followers(ApplicationContext context, String lease) {
        LeaderLifecycle lifecycle = context.getBeanProvider(LeaderLifecycle.class).stream()
                .filter(each -> each.lease().settings().name().equals(lease))
                .findFirst()
                .orElseThrow();
        await().until(() -> lifecycle.listeners().stage() == ListenersStatus.Stage.STARTED);
        return lifecycle.listeners().running();
    }

    private ApplicationContext start(Class<?> listener, String... properties) {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class, listener)
                .web(WebApplicationType.NONE)
                .properties(KAFKA.properties())
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.application.name=shop",
                        "lease.ttl=1h",
                        "lease.renew-interval=150ms",
                        "lease.file.path=" + directory,
                        "destination=" + topic)
                .properties(properties)
                .initializers(created -> created.getBeanFactory().registerSingleton("records", records))
                .run();
        instances.add(context);
        return context;
    }

    record Records(Set<String> seen, Queue<String> stored) {}

    @EnableAutoConfiguration
    static class Application {
        @Bean
        ThreadPoolTaskScheduler scheduler() {
            return new ThreadPoolTaskScheduler();
        }
    }

    static class Service {
        @LeaderOnly(onStandby = SKIP)
        void store(Records records, String text) {
            records.stored().add(text);
        }
    }

    @Import(Service.class)
    static class Annotated {
        private final Records records;
        private final Service service;

        Annotated(Records records, Service service) {
            this.records = records;
            this.service = service;
        }

        @LeaderOnly
        @RetryableTopic(attempts = "2", autoStartDltHandler = "${dlt:true}")
        @KafkaListener(id = "orders", groupId = "${destination}", topics = "${destination}")
        void receive(String text) {
            if ((records.seen().add(text) && text.startsWith("flaky")) || text.equals("poison")) {
                throw new IllegalStateException("fails");
            }
            service.store(records, text);
        }

        @DltHandler
        void giveUp(String text) {
            service.store(records, "dead " + text);
        }
    }

    @RetryableTopic(attempts = "2")
    @KafkaListener(id = "orders", groupId = "${destination}", topics = "${destination}")
    static class OnClass {
        @LeaderOnly
        @KafkaHandler
        void receive(String text) {}
    }

    static class WithoutId {
        @LeaderOnly
        @RetryableTopic(attempts = "2")
        @KafkaListener(topics = "${destination}")
        void receive(String text) {}
    }

    static class Configured {
        @Bean
        static RetryTopicConfiguration retries(KafkaTemplate<?, ?> template) {
            return RetryTopicConfigurationBuilder.newInstance()
                    .exponentialBackoff(100, 2, 1000)
                    .suffixTopicsWithIndexValues()
                    .create(template);
        }

        @KafkaListener(id = "orders", groupId = "${destination}", topics = "${destination}")
        void receive(String text) {}
    }
}
