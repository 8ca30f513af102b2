package io.leasehold.simulation;

import io.leasehold.simulation.SimulationFigures.Happening;
import io.leasehold.store.LeaseStore.CrashDetector;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** What the processes of a history can find out about each other's end: nothing, or the truth after a while. */
final class SimulatedCrashes {
    private final Simulation simulation;
    private final Map<SimulatedProcess, String> names = new HashMap<>();
    private final Map<String, Long> toldAtNs = new HashMap<>();

    SimulatedCrashes(Simulation simulation) {
        this.simulation = simulation;
    }

    /** Those of one process, which is alive. */
    List<CrashDetector> detectors(SimulatedProcess process) {
        if (!simulation.scenario().crashesAreTold) {
            return List.of();
        }
        String name = names.computeIfAbsent(process, p -> p + "-" + names.size());
        return List.of(new CrashDetector() {
            @Override
            public String process() {
                return name;
            }

            @Override
            public boolean hasEnded(String of, boolean overdue) {
                boolean told = toldAtNs.getOrDefault(of, Long.MAX_VALUE)
                        <= simulation.time().nowNs();
                if (told) {
                    simulation.trace("%s finds out that %s has crashed", process, of);
                    simulation.figures().count(Happening.CRASH_TOLD);
                }
                return told;
            }
        });
    }

    /** From some time on, the others can find out. */
    void crashed(SimulatedProcess process) {
        String name = names.get(process);
        if (name != null) {
            long delayNs = simulation.random().nextLong(process.settings().ttl().toNanos() / 2);
            toldAtNs.put(name, simulation.time().nowNs() + delayNs);
        }
    }
}
