package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.internal.Mount;
import io.leasehold.spring.autoconfigure.internal.Host;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.DefaultApplicationArguments;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The application "orders" as it runs in production, on a host that a test describes. */
@NullMarked
final class Service {
    static final String ON_KUBERNETES = "KUBERNETES_SERVICE_HOST=127.0.0.1";
    static final Mount NFS = volume("nfs4 filer:/");

    /** Makes the application one that uses checkpoints. */
    record Reader(LeaderState state) {}

    private Service() {}

    static Mount volume(String type) {
        return new Mount("/", Path.of("/mnt"), type, "rw");
    }

    static Mount root(String type) {
        return new Mount("/", Path.of("/").toAbsolutePath(), type, "rw");
    }

    static ApplicationContextRunner on(Mount mount, String... properties) {
        return on(new Host(4711, directory -> mount), properties);
    }

    static ApplicationContextRunner on(Host host, String... properties) {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withBean(ApplicationArguments.class, DefaultApplicationArguments::new)
                .withBean(Host.class, () -> host)
                .withPropertyValues("spring.application.name=orders", "lease.ttl=1h")
                .withPropertyValues(properties);
    }

    static void assertStarts(ApplicationContextRunner application) {
        application.run(context -> assertThat(context).hasNotFailed());
    }

    /** Both the start and {@code --lease.check} have to fail. */
    static void assertRefused(ApplicationContextRunner application, String... texts) {
        application.run(context -> {
            for (String text : texts) {
                assertThat(context).getFailure().hasStackTraceContaining(text);
            }
        });
        assertThat(CheckOutput.of(application)).contains(texts).contains("exit 1");
    }

    /** Leads, commits a checkpoint, and stops. */
    static void commit(ApplicationContextRunner application) {
        application.run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            await().until(lease::isHeld);
            lease.state().commit("last", "17");
        });
    }

    static void assertResumes(ApplicationContextRunner application) {
        application.run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            await().until(lease::isHeld);
            assertThat(lease.state().get("last")).contains("17");
        });
    }
}
