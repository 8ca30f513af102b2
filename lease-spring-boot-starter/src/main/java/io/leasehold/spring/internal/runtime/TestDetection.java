package io.leasehold.spring.internal.runtime;

import io.leasehold.memory.MemoryStateStore;
import io.leasehold.state.StateStore;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/** Recognizes a test of the application, to which advice for production doesn't apply. */
public final class TestDetection {
    private TestDetection() {}

    public static boolean isTest(@Nullable ClassLoader application) {
        return ClassUtils.isPresent("org.springframework.test.context.TestContext", application);
    }

    /** False with a stored state, because {@code spring-test} can also end up on the class path in production. */
    public static boolean isTestInMemory(ConfigurableListableBeanFactory beans) {
        if (!isTest(beans.getBeanClassLoader())) {
            return false;
        }
        List<StateStore> stores =
                beans.getBeanProvider(StateStore.class).stream().toList();
        return !stores.isEmpty() && stores.stream().allMatch(MemoryStateStore.class::isInstance);
    }
}
