package io.leasehold.spring.manual;

import static io.leasehold.spring.LeaderLifecycle.ALL_WORK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.FakeStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/** The recipes for deployments, and for moving the state. */
@Tag("slow")
@Tag("full")
class DeploymentsTest {
    private final TestClock clock = TestClock.stopped();
    private final ApplicationContextRunner shop = Applications.withDatabase("create table orders (id int)")
            .withPropertyValues("lease.name=orders", "lease.store=jdbc", "lease.jdbc.initialize-schema=always")
            .withInitializer(clock::applyTo);

    @Test
    void onlyTheLiveColorLeads() {
        ApplicationContextRunner colored = shop.withBean(BlueGreen.class);
        colored.withPropertyValues("app.live=false").run(green -> {
            step(Duration.ofHours(2));
            assertThat(lease(green).isHeld()).isFalse();
            colored.withPropertyValues("app.live=true").run(blue -> {
                await().until(lease(blue)::isHeld);

                green.getBean(BlueGreen.class).setLive(true);
                blue.getBean(BlueGreen.class).setLive(false);

                clock.advanceUntilHeld(lease(green));
                assertThat(lease(blue).isHeld()).isFalse();
            });
        });
    }

    @Test
    void anotherRegionLeadsOnlyWithoutThePreferredOne() {
        ApplicationContextRunner regional = shop.withBean(PreferredRegion.class);
        regional.withPropertyValues("app.region=us-east").run(remote -> {
            step(Duration.ZERO);
            regional.withPropertyValues("app.region=eu-west").run(near -> await().until(lease(near)::isHeld));
            clock.advanceUntilHeld(lease(remote));
        });
    }

    @Test
    void aRollingUpdateThatRenamesTheLeaseHasTwoLeaders() {
        shop.run(old -> shop.withPropertyValues("lease.name=sales")
                .run(renamed -> await().until(
                                () -> lease(old).isHeld() && lease(renamed).isHeld())));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.name=sales", "lease.state.store=file"})
    void aPausedMoveKeepsThePosition(String change, @TempDir Path directory) {
        ApplicationContextRunner reading = shop.withBean("orderStream", FakeStream.class);
        Map<String, String> exported = new HashMap<>();
        reading.run(old -> {
            old.getBean(FakeStream.class).reading(0).handle("41", () -> {});
            await().until(() -> old.getBean(LeaderLifecycle.class).pause(ALL_WORK));
            exported.putAll(lease(old).state().entries());
        });
        shop.withPropertyValues("lease.enabled=false")
                .run(console -> console.getBean(JdbcClient.class)
                        .sql("update lease set state = ''")
                        .update());

        reading.withPropertyValues(change, "lease.state.path=" + directory, "lease.start-paused=true")
                .run(moved -> {
                    LeaderLifecycle work = moved.getBean(LeaderLifecycle.class);
                    await().until(() -> work.pauses().containsKey(ALL_WORK));
                    long epoch = lease(moved).requireEpoch();
                    lease(moved).replaceState(exported);
                    clock.advanceUntil(() -> lease(moved)
                            .current()
                            .filter(term -> term.epoch() > epoch)
                            .isPresent());
                    await().until(() -> work.pauses().containsKey(ALL_WORK));
                    await().ignoreExceptions().until(() -> work.resume(ALL_WORK));

                    assertThat(moved.getBean(FakeStream.class).reading(0).position())
                            .contains("41");
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.store=file", "lease.state.store=file"})
    void instancesWithoutWorkMoveThePositionsOfPartitions(String change, @TempDir Path directory) {
        ApplicationContextRunner old = shop.withPropertyValues("lease.leases.orders.partitions=2");
        ApplicationContextRunner moved = old.withPropertyValues(
                change, change.contains("state") ? "lease.state.path=" + directory : "lease.file.path=" + directory);
        List<Integer> numbers = List.of(0, 1);
        Map<Integer, Map<String, String>> exported = new HashMap<>();
        old.withBean("orderStream", FakeStream.class).run(working -> {
            awaitPartitions(working);
            for (int number : numbers) {
                working.getBean(FakeStream.class).reading(number).handle("4" + number, () -> {});
            }
        });

        old.run(idle -> numbers.forEach(
                number -> exported.put(number, awaitPartitions(idle).checkpoints(number))));
        shop.withPropertyValues("lease.enabled=false")
                .run(console -> console.getBean(JdbcClient.class)
                        .sql("update lease set state = ''")
                        .update());
        moved.run(idle -> exported.forEach(awaitPartitions(idle)::replaceCheckpoints));

        moved.withBean("orderStream", FakeStream.class).run(working -> {
            awaitPartitions(working);
            for (int number : numbers) {
                assertThat(working.getBean(FakeStream.class).reading(number).position())
                        .contains("4" + number);
            }
        });
    }

    private Partitions awaitPartitions(ApplicationContext context) {
        Partitions partitions = context.getBean(Partitions.class);
        clock.advanceUntil(() -> partitions.held().size() == 2);
        return partitions;
    }

    @Test
    void aRenamedClassKeepsItsPositionUnderTheOldBeanName() {
        ApplicationContextRunner feed = shop.withBean(OrderStreamTest.Shop.class);
        feed.withBean("orderStream", OrderStream.class).run(old -> awaitPosition(old, "1"));
        feed.withUserConfiguration(SalesStream.class).run(renamed -> awaitPosition(renamed, "2"));
    }

    @Component("orderStream")
    static class SalesStream extends OrderStream {
        SalesStream(EventFeed feed, OrderService orders) {
            super(feed, orders);
        }
    }

    private static void awaitPosition(ApplicationContext context, String position) {
        await().until(() -> lease(context).isHeld()
                && lease(context).state().entries().equals(Map.of("stream.orderStream", position)));
    }

    private void step(Duration time) {
        clock.advance(time);
        await().until(() -> clock.isAtRest(() -> true));
    }

    private static LeaderLease lease(ApplicationContext context) {
        return context.getBean(LeaderLease.class);
    }
}
