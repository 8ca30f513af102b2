package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.Replica;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.io.ClassPathResource;

@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class StartupSummaryTest {
    @Test
    void theVersionAndTheCommitAreLoggedOnce(CapturedOutput output) {
        Replica.start(MemoryStores.lease()).close();

        assertThat(output.getOut().lines())
                .filteredOn(line -> line.contains(": Leasehold "))
                .singleElement()
                .asString()
                .matches(".*: Leasehold \\d+\\.\\d+\\.\\d+\\S*, commit (\\p{XDigit}{40}(-dirty)?|unknown)");
    }

    @Test
    void aMissingResourceMeansAnUnknownVersion() {
        assertThat(StartupSummary.describeBuild(new ClassPathResource("missing.properties")))
                .startsWith("of an unknown version")
                .contains("missing.properties");
    }
}
