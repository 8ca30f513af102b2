package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.LeaderLifecycle.ALL_WORK;
import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Code calls a job that an operator has paused. */
@NullMarked
class PausedJobCallsTest {
    private static final String YEARLY = "0 0 0 1 1 *";

    private final List<String> runs = new CopyOnWriteArrayList<>();

    private Replica lead(String... properties) {
        Replica leader = Replica.start(MemoryStores.lease(), context -> {
            TestPropertyValues.of(properties).applyTo(context);
            context.registerBean(StateStore.class, MemoryStores::state);
            context.registerBean(Scheduling.class);
            context.registerBean("north", Mails.class, () -> new Mails(() -> runs.add("north")));
            context.registerBean("south", Mails.class, () -> new Mails(() -> runs.add("south")));
            context.registerBean(
                    "closing", Closing.class, () -> new Closing(context.getBean("north", Mails.class), runs));
        });
        await().until(() -> leader.listeners().stage() == Stage.STARTED);
        return leader;
    }

    private static LeaderLifecycle lifecycle(Replica leader) {
        return leader.context().getBean(LeaderLifecycle.class);
    }

    private static Mails mails(Replica leader, String name) {
        return leader.context().getBean(name, Mails.class);
    }

    @Test
    void onlyThePausedBeansCallIsSkippedAndCounted() {
        try (Replica leader = lead()) {
            lifecycle(leader).pause("north.send");

            mails(leader, "north").send();
            mails(leader, "south").send();
            assertThat(runs).containsExactly("south");
            assertThat(leader.listeners().skippedCalls()).isOne();

            lifecycle(leader).resume("north.send");
            mails(leader, "north").send();
            assertThat(runs).containsExactly("south", "north");
        }
    }

    @Test
    void aPausedStartRunsNoCalledJobButOtherMethods() {
        try (Replica leader = lead("lease.start-paused=true")) {
            Mails mails = mails(leader, "north");

            mails.send();
            leader.context().getBean(Closing.class).trigger();
            assertThatIllegalStateException().isThrownBy(mails::sendOrThrow).withMessageContaining("north.sendOrThrow");
            assertThatIllegalStateException().isThrownBy(mails::sendLater).withMessageContaining("is paused");

            assertThat(runs).containsExactly("triggered");
        }
    }

    @Test
    void anOperatorsRunKeepsTheJobsThatItCalls() {
        try (Replica leader = lead()) {
            lifecycle(leader).pause(ALL_WORK);

            lifecycle(leader).runJob("closing.close");
            await().untilAsserted(() -> assertThat(runs).containsExactly("north", "closed"));
            lifecycle(leader).runJob("south.sendLater");
            await().untilAsserted(() -> assertThat(runs).containsExactly("north", "closed", "south"));
        }
    }

    @Test
    void aJobThatIsNotPausedDoesNotRunAPausedOne() {
        try (Replica leader = lead()) {
            lifecycle(leader).pause("north.send");

            lifecycle(leader).runJob("closing.close");

            await().untilAsserted(() -> assertThat(runs).containsExactly("closed"));
        }
    }

    @EnableAsync
    @EnableScheduling
    static class Scheduling {}

    static class Mails {
        private final Runnable work;

        Mails(Runnable work) {
            this.work = work;
        }

        @LeaderOnly
        @Scheduled(cron = YEARLY)
        public void send() {
            work.run();
        }

        @LeaderOnly(onStandby = THROW)
        @Scheduled(cron = YEARLY)
        public void sendOrThrow() {
            work.run();
        }

        @LeaderOnly(onStandby = THROW)
        @Scheduled(cron = YEARLY)
        @Async
        public void sendLater() {
            work.run();
        }
    }

    static class Closing {
        private final Mails mails;
        private final List<String> runs;

        Closing(Mails mails, List<String> runs) {
            this.mails = mails;
            this.runs = runs;
        }

        @LeaderOnly
        @Scheduled(cron = YEARLY)
        public void close() {
            mails.send();
            runs.add("closed");
        }

        @LeaderOnly(onStandby = SKIP)
        public void trigger() {
            mails.send();
            runs.add("triggered");
        }
    }
}
