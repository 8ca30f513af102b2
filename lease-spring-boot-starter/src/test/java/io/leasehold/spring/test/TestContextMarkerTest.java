package io.leasehold.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.autoconfigure.json.JsonTest;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;

/** The jar of {@code spring-test} can reach production, so only a context of the test framework counts as a test. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class TestContextMarkerTest {
    private static final String VOLUME = "lease.file.path=/leasehold-missing-volume/orders";

    @ParameterizedTest
    @ValueSource(classes = {Whole.class, Slice.class})
    void aContextOfTheTestFrameworkStartsWithoutItsVolume(Class<?> example, CapturedOutput log) {
        TestContext test = new TestContextManager(example).getTestContext();
        try {
            assertThat(test.getApplicationContext().getBean(StateStore.class).location())
                    .isEqualTo("memory");
        } finally {
            test.markApplicationContextDirty(null);
        }

        assertThat(log.getAll().lines().filter(line -> line.contains("kept in memory")))
                .singleElement()
                .asString()
                .contains("INFO");
    }

    @Test
    void anyOtherContextNeedsItsVolumeAlthoughSpringTestIsOnTheClassPath(@TempDir Path volume) {
        assertThatThrownBy(() -> start(VOLUME).close())
                .hasStackTraceContaining(LeaseConfigurationException.class.getName())
                .hasStackTraceContaining("The directory set by lease.file.path cannot be used");

        try (ConfigurableApplicationContext context = start("lease.file.path=" + volume.resolve("orders"))) {
            assertThat(context.getBean(StateStore.class).location()).isNotEqualTo("memory");
        }
    }

    private static ConfigurableApplicationContext start(String path) {
        return new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties("lease.name=orders", "lease.store=none", path)
                .run();
    }

    @SpringBootTest(
            classes = Application.class,
            webEnvironment = SpringBootTest.WebEnvironment.NONE,
            properties = {"lease.name=orders", "lease.store=none", VOLUME})
    static class Whole {}

    @JsonTest(properties = {"lease.name=orders", "lease.store=none", VOLUME})
    @ContextConfiguration(classes = Application.class)
    static class Slice {}

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(LeaseAutoConfiguration.class)
    static class Application {}
}
