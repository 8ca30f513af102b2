package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.util.FileSystemUtils;

/** The application "shop" with its leases in files, on a clock that the test can move. */
@NullMarked
final class FileService implements BeanPostProcessor {
    private final TestClock clock = TestClock.running();
    private final Path root;

    FileService(Path root) {
        this.root = root;
    }

    /** The properties lack the prefix {@code lease.}, and {@code ~} stands for the root directory. */
    ApplicationContextRunner with(String... properties) {
        return new ApplicationContextRunner()
                .withInitializer(clock::applyTo)
                .withInitializer(context -> context.getBeanFactory().addBeanPostProcessor(this))
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues(
                        "spring.application.name=shop",
                        "lease.ttl=1h",
                        "lease.renew-interval=200ms",
                        "lease.drain-timeout=20s")
                .withPropertyValues(Stream.of(properties)
                        .map(property -> "lease." + property.replace("~", root.toString()))
                        .toArray(String[]::new));
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof PartitionsLifecycle lifecycle) {
            clock.drive(lifecycle.partitions);
        }
        return bean;
    }

    /** A term can expire while the clock jumps, so the condition may find that this instance doesn't lead. */
    void advanceUntil(Callable<Boolean> condition) {
        clock.advanceUntil(() -> {
            try {
                return condition.call();
            } catch (NotHolderException e) {
                return false;
            }
        });
    }

    void advanceUntilResumedAt(String checkpoint, ApplicationContext context) {
        advanceUntil(() -> context.getBean(LeaderState.class).entries().equals(Map.of("last", checkpoint)));
    }

    /** Waits until the instance leads its only lease. */
    static LeaderState lead(ApplicationContext context) {
        LeaderLease lease = context.getBean(LeaderLease.class);
        await().until(lease::isHeld);
        return lease.state();
    }

    /** Waits until the instance works on so many partitions. */
    static Partitions hold(ApplicationContext context, int count) {
        Partitions partitions = context.getBean(Partitions.class);
        await().until(() -> partitions.held().size() == count);
        return partitions;
    }

    static List<String> checkpoints(Partitions partitions) {
        return partitions.held().stream()
                .map(partition -> partition.state().get("last").orElse("none"))
                .toList();
    }

    Path path(String name) {
        return root.resolve(name);
    }

    void create(String... directories) throws IOException {
        for (String directory : directories) {
            Files.createDirectories(path(directory));
        }
    }

    void copy(String from, String to) throws IOException {
        FileSystemUtils.copyRecursively(path(from), path(to));
    }

    void delete(String name) throws IOException {
        assertThat(FileSystemUtils.deleteRecursively(path(name))).isTrue();
    }
}
