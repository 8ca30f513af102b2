package io.leasehold.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.state.StateStore;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;

/** The jar of {@code spring-test} can reach production, so only a context of the test framework counts as a test. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class TestContextMarkerTest {
    private static final String VOLUME = "lease.file.path=/leasehold-missing-volume/orders";

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMissingVolumeIsAWarningUnlessTheContextIsATest(boolean ofFramework, CapturedOutput log) {
        if (ofFramework) {
            TestContext test = new TestContextManager(Example.class).getTestContext();
            assertInMemory(test.getApplicationContext());
            test.markApplicationContextDirty(null);
        } else {
            try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                    .web(WebApplicationType.NONE)
                    .properties("lease.name=orders", "lease.store=none", VOLUME)
                    .run()) {
                assertInMemory(context);
            }
        }

        assertThat(log.getAll().lines().filter(line -> line.contains("kept in memory")))
                .singleElement()
                .satisfies(line -> assertThat(line).contains(ofFramework ? "INFO" : "WARN"))
                .matches(line -> line.contains("checkpoints aren't stored") != ofFramework);
    }

    private static void assertInMemory(ApplicationContext context) {
        assertThat(context.getBean(StateStore.class).location()).isEqualTo("memory");
    }

    @SpringBootTest(
            classes = Application.class,
            webEnvironment = SpringBootTest.WebEnvironment.NONE,
            properties = {"lease.name=orders", "lease.store=none", VOLUME})
    static class Example {}

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(LeaseAutoConfiguration.class)
    static class Application {}
}
