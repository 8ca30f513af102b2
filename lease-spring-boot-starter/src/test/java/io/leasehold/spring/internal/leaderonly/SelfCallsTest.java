package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.support.SetupOutcome.problemsOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A method that is scheduled on every instance mustn't call a {@code @LeaderOnly} method behind the proxy. */
@NullMarked
class SelfCallsTest {
    private static final String DAILY = "0 0 0 * * *";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
            .withPropertyValues(Replica.properties())
            .withBean(Scheduling.class)
            .withBean(LeaseStore.class, MemoryStores::lease);

    @ParameterizedTest
    @ValueSource(
            classes = {
                Direct.class,
                FromBaseClass.class,
                ThroughSuper.class,
                InLambda.class,
                ByReference.class,
                ThroughStaticMethod.class,
                WithComputedArguments.class
            })
    void aCallOnTheOwnObjectIsRefused(Class<?> bean) {
        assertThat(problemsOf(runner.withBean(bean)))
                .singleElement()
                .asString()
                .contains(bean.getName() + ".tick calls", "of its own object", "Annotate the scheduled method");
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                SelfInjected.class,
                FromProvider.class,
                Guarded.class,
                GuardedClass.class,
                ChecksTheLease.class,
                CalledMethodChecksTheLease.class,
                ThroughGuard.class,
                SwitchedOff.class
            })
    void aCallThatNoStandbyRunsIsAccepted(Class<?> bean) {
        assertThat(problemsOf(runner.withBean(bean).withBean(Guard.class))).isEmpty();
    }

    @Test
    void aSingleInstanceMayCallItself() {
        assertThat(problemsOf(runner.withBean(Direct.class).withPropertyValues("lease.store=none")))
                .isEmpty();
    }

    @EnableScheduling
    static class Scheduling {}

    static class Work {
        @LeaderOnly
        public void work() {}

        @LeaderOnly
        public void store(Object item) {}

        @LeaderOnly
        public void compute(long number, double share, Object item) {}
    }

    static class Direct extends Work {
        @Scheduled(cron = DAILY)
        void tick() {
            work();
        }
    }

    abstract static class Template<T> {
        @Scheduled(cron = DAILY)
        void tick() {
            step();
        }

        private void step() {
            process(next());
        }

        abstract T next();

        abstract void process(T item);
    }

    static class FromBaseClass extends Template<String> {
        @Override
        String next() {
            return "item";
        }

        @Override
        @LeaderOnly
        void process(String item) {}
    }

    static class ThroughSuper extends Direct {
        @Override
        @Scheduled(cron = "0 0 1 * * *")
        void tick() {
            super.tick();
        }
    }

    static class InLambda extends Work {
        @Scheduled(cron = DAILY)
        void tick() {
            List.of(" a").forEach(item -> store(item.trim()));
        }
    }

    static class ByReference extends Work {
        @Scheduled(cron = DAILY)
        void tick() {
            List.of("a").forEach(this::store);
        }
    }

    static class ThroughStaticMethod extends Work {
        @Scheduled(cron = DAILY)
        void tick() {
            run(this);
        }

        private static void run(Work own) {
            own.work();
        }
    }

    static class WithComputedArguments extends Work {
        private final long[] sums = {1, 2};
        private int runs;

        @Scheduled(cron = DAILY)
        void tick() {
            try {
                compute(
                        (sums[runs & 1] += 3L * runs) << 2,
                        sums[0] > 7 ? -0.5 : runs++ / 3.0,
                        switch (runs) {
                            case 1 -> new String[] {"run " + runs};
                            case 2 -> new int[2][runs];
                            default -> new ArrayList<String>(300);
                        });
            } catch (IllegalStateException e) {
                runs = 0;
            }
        }
    }

    static class SelfInjected extends Work {
        private final SelfInjected self;

        SelfInjected(@Lazy SelfInjected self) {
            this.self = self;
        }

        @Scheduled(cron = DAILY)
        void tick() {
            self.work();
            self.store(this);
            self.compute(hashCode(), hashCode() > 0 ? 1 : 2, this);
            List.of("a").forEach(self::store);
            List.of("a").forEach(item -> self.store(item + this));
            self.indirect();
        }

        @LeaderOnly
        public void indirect() {
            work();
        }
    }

    static class FromProvider extends Work {
        private final ObjectProvider<FromProvider> self;

        FromProvider(ObjectProvider<FromProvider> self) {
            this.self = self;
        }

        @Scheduled(cron = DAILY)
        void tick() {
            proxy().work();
            (self.getIfAvailable() != null ? proxy() : this).work();
        }

        private FromProvider proxy() {
            return self.getObject();
        }
    }

    static class Guarded extends Work {
        @LeaderOnly
        @Scheduled(cron = DAILY)
        void tick() {
            work();
        }
    }

    @LeaderOnly
    static class GuardedClass extends Direct {}

    static class ChecksTheLease extends Work {
        private final LeaderLease lease;

        ChecksTheLease(LeaderLease lease) {
            this.lease = lease;
        }

        @Scheduled(cron = DAILY)
        void tick() {
            if (lease.isHeld()) {
                work();
            }
        }
    }

    static class CalledMethodChecksTheLease extends Direct {
        private final LeaderLease lease;

        CalledMethodChecksTheLease(LeaderLease lease) {
            this.lease = lease;
        }

        @Override
        @LeaderOnly
        public void work() {
            store(lease.requireEpoch());
        }
    }

    static class Guard {
        @LeaderOnly
        void run(Runnable task) {
            task.run();
        }
    }

    static class ThroughGuard extends Work {
        private final Guard guard;

        ThroughGuard(Guard guard) {
            this.guard = guard;
        }

        @Scheduled(cron = DAILY)
        void tick() {
            guard.run(this::work);
        }
    }

    static class SwitchedOff extends Work {
        @Scheduled(cron = "${cron:-}")
        void tick() {
            work();
        }
    }
}
