package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.context.properties.ConfigurationPropertiesRebinder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Spring Cloud's refresh initializes a bean with {@code @ConfigurationProperties} again. */
@NullMarked
class RefreshedContainerTest {
    private final MockPubSub pubSub = new MockPubSub();
    private final LeaseStore store = MemoryStores.lease();

    @AutoClose
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withUserConfiguration(Replica.Application.class, Orders.class)
            .withConfiguration(AutoConfigurations.of(ConfigurationPropertiesRebinderAutoConfiguration.class))
            .withPropertyValues(Replica.properties())
            .withPropertyValues("lease.listeners=")
            .withBean(PubSubTemplate.class, () -> pubSub.template)
            .withBean(LeaseStore.class, () -> store);

    @Configuration(proxyBeanMethods = false)
    @EnableConfigurationProperties
    static class Orders {
        @Bean
        @ConfigurationProperties("orders")
        PubSubListenerContainer listener(PubSubTemplate template) {
            return new PubSubListenerContainer(template, "orders", String.class, order -> {});
        }
    }

    @Test
    void aRefreshedStandbyConsumesAfterItsTakeover() {
        other.start();
        await().until(other::isHeld);
        application.run(context -> {
            refresh(context);
            assertThat(pubSub.open()).isEmpty();

            other.close();

            await().until(() -> pubSub.open().contains("orders"));
            assertThat(pubSub.deliver("orders", "tea")).isEqualTo("ack");
        });
    }

    @Test
    void aRefreshedLeaderConsumesUntilItStepsDown() {
        application.run(context -> {
            await().until(() -> pubSub.open().contains("orders"));
            refresh(context);
            assertThat(context.getBean(PubSubListenerContainer.class).isRunning())
                    .isTrue();
            assertThat(pubSub.deliver("orders", "tea")).isEqualTo("ack");

            context.getBean(LeaderLease.class).rest(Duration.ofDays(1));

            await().until(() -> pubSub.open().isEmpty());
        });
    }

    private static void refresh(ApplicationContext context) {
        assertThat(context.getBean(ConfigurationPropertiesRebinder.class).rebind("listener"))
                .isTrue();
    }
}
