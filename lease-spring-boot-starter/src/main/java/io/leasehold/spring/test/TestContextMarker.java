package io.leasehold.spring.test;

import io.leasehold.spring.internal.runtime.TestDetection;
import java.util.List;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;

/**
 * Marks each context that Spring's test framework creates, for {@link TestDetection}.
 *
 * <p>Such a context only gets a warning if another one holds its lease with another configuration, or if its directory
 * is inside that of another lease. With {@code lease.store=none}, it ignores a directory that is missing and can't be
 * created, and on Windows any Linux path. If its state is in memory, it gets no warnings about fencing. Any other
 * context, such as that of an {@code ApplicationContextRunner}, gets none of these exceptions.
 */
final class TestContextMarker implements ContextCustomizerFactory {
    @Override
    public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
        return new Mark();
    }

    /** All marks are equal, so that tests still share their contexts. */
    private record Mark() implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            context.getBeanFactory().registerSingleton(TestDetection.MARK, this);
        }
    }
}
