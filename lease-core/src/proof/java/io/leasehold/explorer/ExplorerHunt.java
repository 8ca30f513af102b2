package io.leasehold.explorer;

import io.leasehold.Hunt;
import io.leasehold.explorer.Explorer.Successor;
import io.leasehold.explorer.ExplorerEvent.Kind;
import io.leasehold.file.SimulatedFiles.Outcome;
import io.leasehold.simulation.SimulationChecks.Rule;
import io.leasehold.simulation.SimulationChecks.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Looks for the violation of one rule with the explorer. A counterexample is a schedule of the decisive events. The file
 * operations that lead up to an event are implied, so the schedule usually survives when a store adds or removes one.
 */
public final class ExplorerHunt implements Hunt {
    private static final String SEPARATOR = "; ";

    private final ExplorerWorld world;
    private final Explorer explorer;
    private final Rule rule;

    public ExplorerHunt(String world, String rule) {
        this.world = ExplorerWorlds.named(world);
        this.explorer = new Explorer(this.world);
        this.rule = Rule.valueOf(rule);
    }

    @Override
    public Optional<String> search() {
        List<String> schedule = new Exploration(world)
                .search(states -> states >= Exploration.MOST_STATES, Set.of(rule))
                .schedule();
        return schedule.isEmpty() ? Optional.empty() : Optional.of(String.join(SEPARATOR, minimize(schedule)));
    }

    @Override
    public Optional<String> replay(String schedule) {
        return run(List.of(schedule.split(SEPARATOR))).map(Violation::toString);
    }

    private List<String> minimize(List<String> schedule) {
        List<String> kept = new ArrayList<>(schedule);
        for (int i = kept.size() - 1; i >= 0; i--) {
            String event = kept.remove(i);
            if (run(kept).isEmpty()) {
                kept.add(i, event);
            }
        }
        return kept.size() < schedule.size() ? minimize(kept) : kept;
    }

    /** After the last event, the process that is running completes its step. */
    private Optional<Violation> run(List<String> schedule) {
        ExploredState at = explorer.begin();
        int position = 0;
        for (; ; ) {
            String event = position < schedule.size() ? schedule.get(position) : ExplorerEvent.name(at.goingOn()) + " ";
            Optional<Successor> next = named(at, event);
            if (next.isPresent()) {
                position++;
            } else {
                next = implied(at, event);
            }
            if (next.isEmpty()) {
                return Optional.empty();
            }
            Violation violation = next.get().violation();
            if (violation != null && violation.rule() == rule) {
                return Optional.of(violation);
            }
            at = next.get().state();
        }
    }

    private Optional<Successor> named(ExploredState at, String event) {
        return explorer.successors(at).stream()
                .filter(next -> explorer.describe(at, next.event()).equals(event))
                .findFirst();
    }

    /** The success of a pending operation: of the event's own process, or one that can't be paused. */
    private Optional<Successor> implied(ExploredState at, String event) {
        for (Successor next : explorer.successors(at)) {
            int process = next.event().process();
            if (next.event().equals(new ExplorerEvent(Kind.HEARS, process, Outcome.SUCCEEDS.name()))
                    && (event.startsWith(ExplorerEvent.name(process) + " ")
                            || explorer.view(at, process).atOnce())) {
                return Optional.of(next);
            }
        }
        return Optional.empty();
    }
}
