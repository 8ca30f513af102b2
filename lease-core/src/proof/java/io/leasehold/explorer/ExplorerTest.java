package io.leasehold.explorer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.leasehold.QuietLog;
import io.leasehold.SearchDepth;
import io.leasehold.explorer.Exploration.Result;
import io.leasehold.explorer.ExplorerEvent.Kind;
import io.leasehold.simulation.SimulationChecks.Rule;
import io.leasehold.simulation.SimulationChecks.Violation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The shipped election and file stores in all histories of small worlds, simplest first. {@code
 * -Dleasehold.explorer.states} sets the number of states in each world; {@code -Dleasehold.explorer.seconds} continues beyond
 * them, and is the time for all worlds; {@code -Dleasehold.explorer.schedule} names a file with one
 * history to repeat, the world in its first line and an event in each of the others, as a violation prints it.
 */
@ExtendWith(QuietLog.class)
@Tag("search")
class ExplorerTest {
    private static final int STATES =
            Integer.getInteger("leasehold.explorer.states", SearchDepth.of(50_000, 2_000_000));

    @Test
    @Tag("full")
    void everyRuleHoldsInEveryHistory() throws IOException {
        String schedule = System.getProperty("leasehold.explorer.schedule");
        if (schedule != null) {
            repeat(Files.readAllLines(Path.of(schedule)));
            return;
        }
        List<ExplorerWorld> worlds = ExplorerWorlds.all();
        Duration each = Duration.ofSeconds(Integer.getInteger("leasehold.explorer.seconds", 0))
                .dividedBy(worlds.size());
        long states = 0;
        int handedOver = 0;
        int begun = 0;
        for (ExplorerWorld world : worlds) {
            Result result = explore(world, each);
            states += result.states();
            handedOver += result.highestHeld() > 1 ? 1 : 0;
            begun += result.complete() >= 0 ? 1 : 0;
        }
        System.out.println("Explorer: " + states + " states in " + worlds.size() + " worlds");
        assertThat(handedOver).as("worlds with a takeover").isGreaterThan(worlds.size() / 2);
        assertThat(begun).as("worlds with every history without a pause").isGreaterThan(worlds.size() / 2);
    }

    @Test
    void aLeaderThatWasFrozenLeadsAgainBeforeAnyTimePasses() {
        for (ExplorerWorld world : ExplorerWorlds.afterAFreeze()) {
            Explorer explorer = new Explorer(world);
            ExploredState[] at = {explorer.begin()};
            world.guide.forEach(new ExplorerGuide(explorer, at[0], next -> at[0] = next.state())::follow);
            Set<Kind> own = EnumSet.of(Kind.STEPS, Kind.HEARS, Kind.WORK_STOPS);
            while (explorer.view(at[0], 0).heldEpoch() == 0) {
                at[0] = explorer.successors(at[0]).stream()
                        .filter(next -> next.event().process() == 0
                                && own.contains(next.event().kind()))
                        .findFirst()
                        .orElseThrow(() -> new AssertionError("A waits in the world: " + world))
                        .state();
            }
            assertThat(explorer.view(at[0], 0).heldEpoch()).isEqualTo(2);
        }
    }

    private static Result explore(ExplorerWorld world, Duration time) {
        Exploration exploration = new Exploration(world);
        long endNs = System.nanoTime() + time.toNanos();
        Result result = exploration.search(
                states -> states >= STATES && (states >= Exploration.MOST_STATES || System.nanoTime() - endNs >= 0),
                EnumSet.allOf(Rule.class));
        Violation violation = result.violation();
        if (violation != null) {
            fail(violation + "\n" + world + "\n" + String.join("\n", result.schedule()));
        }
        String extent =
                result.exhaustive() ? "nothing left" : "complete up to " + result.complete() + " pauses and faults";
        System.out.println("Explorer, " + exploration + ", " + result.states() + " states of all together, " + extent);
        return result;
    }

    private static void repeat(List<String> lines) {
        List<String> schedule = new ArrayList<>(lines);
        Violation violation = new Exploration(ExplorerWorlds.named(schedule.remove(0))).replay(schedule);
        assertThat(violation).isNull();
    }
}
