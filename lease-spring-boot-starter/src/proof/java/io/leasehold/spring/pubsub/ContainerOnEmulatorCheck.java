package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.support.EmulatorTechnology;
import io.leasehold.spring.support.ListenerContract;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.system.CapturedOutput;

/** The listener contract on Google's emulator. Skipped where that isn't installed. */
@Tag("full")
@NullMarked
class ContainerOnEmulatorCheck extends ListenerContract {
    private static final Emulated PUB_SUB = new Emulated();

    ContainerOnEmulatorCheck() {
        super(PUB_SUB);
    }

    @Test
    void handOversDeadLetterNoMessage(CapturedOutput output) {
        PUB_SUB.emulator().createWithDeadLetters(destination(), 5);

        aBacklogSurvivesHandOvers(60);

        assertThat(PUB_SUB.emulator().pull(destination() + "-dead")).isEmpty();
        assertThat(output).contains("max-outstanding-element-count is 1000");
    }

    private static final class Emulated extends EmulatorTechnology implements ContainerTechnology {}
}
