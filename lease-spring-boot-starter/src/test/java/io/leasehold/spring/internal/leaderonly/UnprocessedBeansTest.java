package io.leasehold.spring.internal.leaderonly;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.leaderonly.LeaderOnlyTest.Work;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;

/** Annotated beans that Spring doesn't pass to the starter's post-processor. */
@ExtendWith(OutputCaptureExtension.class)
class UnprocessedBeansTest {
    private static final String WARNING = "@LeaderOnly has no effect on the bean";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
            .withPropertyValues(Replica.properties())
            .withBean(LeaseStore.class, MemoryStores::lease);

    record EarlyPostProcessor(Work work) implements BeanPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return 0;
        }
    }

    @Test
    void aDependencyOfAPostProcessorIsReported(CapturedOutput log) {
        runner.withBean("early", Work.class)
                .withBean(EarlyPostProcessor.class)
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(log).containsOnlyOnce(WARNING).contains(WARNING + " 'early'");
    }

    static class LazyPostProcessor implements BeanPostProcessor, Ordered {
        final Work work;

        LazyPostProcessor(@Lazy Work work) {
            this.work = work;
        }

        @Override
        public int getOrder() {
            return 0;
        }
    }

    @Test
    void aLazyDependencyOfAPostProcessorIsGuarded(CapturedOutput log) {
        runner.withBean(Work.class).withBean(LazyPostProcessor.class).run(context -> {
            context.getBean(LeaderLifecycle.class).stop();
            assertThat(context.getBean(LazyPostProcessor.class).work.find()).isEmpty();
        });

        assertThat(log).doesNotContain(WARNING);
    }

    @Test
    void aRegisteredInstanceIsReportedBesideAGuardedBeanOfItsClass(CapturedOutput log) {
        runner.withBean("guarded", Work.class)
                .withInitializer(context -> context.getBeanFactory().registerSingleton("registered", new Work()))
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(log).containsOnlyOnce(WARNING).contains(WARNING + " 'registered'");
    }

    @Test
    void aGuardedBeanUnderASecondNameIsNotReported(CapturedOutput log) {
        runner.withBean("guarded", Work.class)
                .withBean(
                        "registrar",
                        BeanFactoryAware.class,
                        () -> beans ->
                                ((SingletonBeanRegistry) beans).registerSingleton("again", beans.getBean("guarded")))
                .run(context -> assertThat(context).hasBean("again"));

        assertThat(log).doesNotContain(WARNING);
    }
}
