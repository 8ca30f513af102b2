package io.leasehold.spring.simulation;

import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every choice with every database server and transaction manager. */
@Tag("search")
@EnabledOnOs(value = OS.LINUX, disabledReason = "Only Linux shows whether all threads are asleep")
@Tag("full")
class SimulationOnServersTest {
    static Stream<Scenario> scenarios() {
        return Scenario.selected(ServerPlatforms.ALL, false);
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void thePromisesHold(Scenario scenario) {
        Simulation.check(scenario);
    }
}
