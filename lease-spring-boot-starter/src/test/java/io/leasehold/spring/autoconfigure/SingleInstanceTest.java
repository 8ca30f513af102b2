package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStoreException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class SingleInstanceTest {
    private static final String[] PROPERTIES = {
        "lease.name=orders", "lease.ttl=1h", "lease.renew-interval=150ms", "lease.drain-timeout=700ms",
    };

    private final TestClock clock = TestClock.running();

    @TempDir
    Path directory;

    @Test
    void withoutAStoreTheInstanceLeadsAtOnceWithTheSameBeans(CapturedOutput output) {
        alone().run(context -> {
            assertThat(context)
                    .hasSingleBean(LeaderLease.class)
                    .hasSingleBean(LeaderLifecycle.class)
                    .hasSingleBean(LeaderState.class);
            await().until(context.getBean(LeaderLease.class)::isHeld);
        });
        assertThat(output).containsOnlyOnce("lease.store is none");
    }

    @Test
    void withoutADirectoryTheStateIsInMemoryAndTheLogReportsItOnce(CapturedOutput output) {
        alone().run(context -> {
            await().until(context.getBean(LeaderLease.class)::isHeld);
            context.getBean(LeaderState.class).commit("a", "1");
            assertThat(context.getBean(StateStore.class).location()).isEqualTo("memory");
        });
        assertThat(output)
                .containsOnlyOnce("kept in memory and lost with this process")
                .contains("it has no state store");
    }

    @Test
    @Tag("slow")
    void theStateGoesOnWithAndWithoutAnElection() {
        AtomicLong epoch = new AtomicLong();
        commit(elected(), "none", "1", epoch);
        commit(alone().withPropertyValues(path()), "1", "2", epoch);
        commit(alone().withPropertyValues(path()), "2", "3", epoch);
        commit(elected(), "3", "4", epoch);
    }

    @Test
    @Tag("slow")
    void anInstanceThatFirstRanAloneCanTakePartInAnElection() {
        AtomicLong epoch = new AtomicLong();
        commit(alone().withPropertyValues(path()), "none", "1", epoch);
        commit(elected(), "1", "2", epoch);
    }

    @Test
    void aStateOfItsOwnGoesOnWithoutADirectoryForTheLease() {
        AtomicLong epoch = new AtomicLong();
        String state = "lease.state.path=" + directory.resolve("state");
        commit(alone().withPropertyValues(state), "none", "1", epoch);
        commit(alone().withPropertyValues(state), "1", "2", epoch);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lease.file.path=DIR/volume/orders",
                "lease.state.path=DIR/volume/orders",
                "lease.leases.orders.file.path=DIR/volume/orders",
                "lease.file.path=DIR/volume,lease.leases.orders.ttl=1h",
                "lease.file.path=DIR/orders,lease.file.create=false",
                "lease.file.path=DIR/volume/orders,lease.spread=true",
            })
    void aTestKeepsItsStateInMemoryIfTheDirectoryCannotBeCreated(String properties, CapturedOutput output) {
        String[] values = properties.replace("DIR", directory.toString()).split(",");
        commit(inTest().withPropertyValues(values), "none", "1", new AtomicLong());

        assertThat(output)
                .containsOnlyOnce("kept in memory and lost with this process")
                .contains(directory.toString());
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void aStoredStateIsOpenedAlthoughTheVolumeOfTheLeaseIsMissing() {
        AtomicLong epoch = new AtomicLong();
        String state = "lease.state.path=" + directory.resolve("state");
        commit(elected().withPropertyValues(state), "none", "1", epoch);
        commit(
                inTest().withPropertyValues(state, "lease.file.path=" + directory.resolve("volume/orders")),
                "1",
                "2",
                epoch);
    }

    @Test
    void inProductionAMissingVolumeFailsTheStart() {
        alone().withPropertyValues("lease.file.path=" + directory.resolve("volume/orders"))
                .run(context -> assertThat(context)
                        .getFailure()
                        .cause()
                        .hasMessageContainingAll("has no parent directory", "set lease.file.path to an empty value"));
    }

    @Test
    void onlyALiveLeaderInTheConfiguredStoreIsWaitedFor(CapturedOutput output) {
        elected().run(holder -> {
            LeaderLease elected = holder.getBean(LeaderLease.class);
            await().until(elected::isHeld);
            alone().withPropertyValues(path()).run(context -> {
                LeaderLease lease = context.getBean(LeaderLease.class);
                await().until(() ->
                        output.getAll().contains("but " + elected.status().holder() + " holds the lease at"));
                assertThat(lease.isHeld()).isFalse();
                elected.close();
                await().until(lease::isHeld);
                assertThat(lease.requireEpoch()).isEqualTo(2);
            });
        });
    }

    /** A lease that is behind its state is otherwise watched for a ttl, which is longer than this test waits. */
    @Test
    void aLeaseBehindItsStateIsNotWaitedFor() {
        for (int epoch = 1; epoch <= 3; epoch++) {
            long expected = epoch;
            alone().withPropertyValues(path()).run(context -> {
                LeaderLease lease = context.getBean(LeaderLease.class);
                await().until(lease::isHeld);
                assertThat(lease.requireEpoch()).isEqualTo(expected);
            });
        }
    }

    /** Beans of the application that need a lease are not made either: nothing of the starter is left. */
    @ParameterizedTest
    @ValueSource(strings = {"false", "off", "no", "0", "FALSE"})
    void aStarterThatIsDisabledHasNoBeans(String no) {
        alone().withPropertyValues("lease.enabled=" + no, "lease.state.store=jdbc")
                .run(context -> assertThat(context.getBeanDefinitionNames())
                        .allMatch(
                                name -> name.startsWith("org.springframework.") || name.endsWith("AutoConfiguration")));
    }

    @Test
    void aTermThatIsOverIsFreeAtOnce() throws LeaseStoreException {
        SingleInstanceStore store = new SingleInstanceStore(MemoryStores.lease(), null, true, LeaseRuntime.SYSTEM);
        Instant over = Instant.now().minusSeconds(1);
        store.replace(store.read(), new LeaseRecord("a", "c", 7, 1, Duration.ofSeconds(30), over, false));

        assertThat(store.read().epoch()).isEqualTo(7);
        assertThat(Objects.requireNonNull(store.read().record()).released()).isTrue();
    }

    @Test
    void failingWorkIsRetriedWithoutAnOffer() {
        FakeContainer broken = new FakeContainer("broken").onStart(() -> {
            throw new IllegalStateException("no broker");
        });
        alone().withInitializer(clock::applyTo)
                .withPropertyValues("lease.listeners=broken", "lease.start-attempts=1")
                .withBean("broken", FakeContainer.class, () -> broken)
                .run(context -> {
                    LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
                    clock.advanceUntil(() -> lifecycle.listeners().startFailures() > 3);

                    assertThat(lifecycle.lease().requireEpoch()).isOne();
                    assertThat(lifecycle.lease().status().phase()).isEqualTo(Phase.HOLDING);
                });
    }

    @Test
    void afterAStepDownItIsActiveAgain() {
        alone().withInitializer(clock::applyTo).run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            await().until(lease::isHeld);
            lease.stepDown();
            await().until(() -> lease.status().phase() == Phase.STANDBY);
            clock.advance(lease.settings().ttl());
            await().until(() -> lease.isHeld() && lease.requireEpoch() == 2);
        });
    }

    private void commit(ApplicationContextRunner runner, String before, String after, AtomicLong lastEpoch) {
        runner.withInitializer(clock::applyTo).run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            // A lease that is behind its state is watched for a ttl before it is claimed.
            clock.advanceUntil(lease::isHeld);
            LeaderState state = context.getBean(LeaderState.class);
            assertThat(state.get("a").orElse("none")).isEqualTo(before);
            state.commit("a", after);
            assertThat(lease.requireEpoch()).isGreaterThan(lastEpoch.getAndSet(lease.requireEpoch()));
        });
    }

    private String path() {
        return "lease.file.path=" + directory.resolve("lease");
    }

    private ApplicationContextRunner elected() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues(PROPERTIES)
                .withPropertyValues(path());
    }

    private static ApplicationContextRunner inTest() {
        return alone().withBean(TestDetection.MARK, Object.class);
    }

    private static ApplicationContextRunner alone() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues(PROPERTIES)
                .withPropertyValues("lease.store=none");
    }
}
