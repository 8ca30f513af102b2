package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.support.SetupOutcome.problemsOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.spy;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.leaderonly.LeaderOnlyTest.Work;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.test.LeaseTest;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.convention.TestBean;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Annotated beans that Spring doesn't pass to the starter's post-processor. */
@NullMarked
class UnprocessedBeansTest {
    private static final String REFUSAL = "@LeaderOnly has no effect on the bean";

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
    void aDependencyOfAPostProcessorIsRefused() {
        assertThat(problemsOf(runner.withBean("early", Work.class).withBean(EarlyPostProcessor.class)))
                .singleElement()
                .asString()
                .contains(REFUSAL + " 'early'", "@Lazy");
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
    void aLazyDependencyOfAPostProcessorIsGuarded() {
        runner.withBean(Work.class).withBean(LazyPostProcessor.class).run(context -> {
            context.getBean(LeaderLifecycle.class).stop();
            assertThat(context.getBean(LazyPostProcessor.class).work.find()).isEmpty();
        });
    }

    private ApplicationContextRunner withInstance(Object bean) {
        return runner.withInitializer(context -> context.getBeanFactory().registerSingleton("registered", bean));
    }

    @Test
    void aRegisteredInstanceIsRefusedBesideAGuardedBeanOfItsClass() {
        assertThat(problemsOf(withInstance(new Work()).withBean("guarded", Work.class)))
                .singleElement()
                .asString()
                .contains(REFUSAL + " 'registered'");
    }

    @Test
    void aGuardedBeanUnderASecondNameIsAccepted() {
        runner.withBean("guarded", Work.class)
                .withBean(
                        "registrar",
                        BeanFactoryAware.class,
                        () -> beans ->
                                ((SingletonBeanRegistry) beans).registerSingleton("again", beans.getBean("guarded")))
                .run(context -> assertThat(context).hasBean("again"));
    }

    @Test
    void mocksAndSpiesAreAccepted() {
        assertThat(problemsOf(withInstance(mock(Work.class)))).isEmpty();
        assertThat(problemsOf(withInstance(spy(new Work())))).isEmpty();
    }

    @Test
    void aSingleInstanceNeedsNoProxy() {
        assertThat(problemsOf(withInstance(new Work()).withPropertyValues("lease.store=none")))
                .isEmpty();
    }

    @LeaderOnly
    static class Feed implements LeaderStream {
        @Override
        public void read(Reading reading) {}
    }

    @Test
    void aStreamNeedsNoProxy() {
        assertThat(problemsOf(withInstance(new Feed()).withBean(StateStore.class, MemoryStores::state)))
                .isEmpty();
    }

    @Nested
    @SpringJUnitConfig(classes = {Work.class, LeaderOnlyService.class})
    @ImportAutoConfiguration(LeaseAutoConfiguration.class)
    @TestPropertySource(properties = "lease.name=orders")
    @LeaseTest
    class InSpringsTestFramework {
        @MockitoBean
        @Nullable
        LeaderOnlyService mocked;

        @TestBean(methodName = "io.leasehold.spring.internal.leaderonly.UnprocessedBeansTest#fake")
        @Nullable
        Work replaced;

        @Test
        void replacedBeansAreAccepted(ApplicationContext context) {
            assertThat(context.getBean(LeaderOnlyService.class)).isSameAs(mocked);
            assertThat(context.getBean(Work.class)).isSameAs(replaced);
        }
    }

    static Work fake() {
        return new Work();
    }
}
