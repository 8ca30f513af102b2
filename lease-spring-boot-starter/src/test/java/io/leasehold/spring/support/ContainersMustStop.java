package io.leasehold.spring.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.internal.runtime.Waits;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.PayloadApplicationEvent;

/**
 * Fails a test if a container bean keeps running after its term. It then stops that container, because the context
 * would wait for the drain timeout when it closes, and no interrupt ends that wait. Register it as an extension, and as
 * an initializer of each context.
 */
@NullMarked
public final class ContainersMustStop
        implements ApplicationContextInitializer<ConfigurableApplicationContext>, AfterEachCallback {
    /** Only the first failure is worth the wait. */
    private static volatile Duration limit = Duration.ofSeconds(30);

    private final List<String> keptRunning = new CopyOnWriteArrayList<>();

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        context.addApplicationListener(event -> {
            if (event instanceof PayloadApplicationEvent<?> wrapper
                    && wrapper.getPayload() instanceof LeadershipLost lost) {
                context.getBeanProvider(LeaderLifecycle.class).stream()
                        .filter(lifecycle -> lifecycle.lease().settings().name().equals(lost.name()))
                        .forEach(lifecycle -> awaitStop(lifecycle, context));
            }
        });
    }

    private void awaitStop(LeaderLifecycle lifecycle, ConfigurableApplicationContext context) {
        Waits.pollWhile(() -> !lifecycle.listeners().running().isEmpty(), limit);
        for (String container : lifecycle.listeners().running()) {
            limit = Duration.ofSeconds(1);
            keptRunning.add(container);
            context.getBean(container, Lifecycle.class).stop();
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        assertThat(keptRunning)
                .withFailMessage("The term has ended, but the listener containers %s weren't stopped", keptRunning)
                .isEmpty();
    }
}
