package io.leasehold.internal.partition;

import io.leasehold.Hunt;
import io.leasehold.internal.InFlightTest;
import io.leasehold.internal.partition.HistorySearch.Beginning;
import io.leasehold.internal.partition.member.ConfiguredMemberStoreTest;
import io.leasehold.internal.partition.member.ElectedMemberLeaseTest;
import io.leasehold.internal.partition.member.PendingAssignmentsTest;
import io.leasehold.internal.partition.member.PolledLeaseStoreTest;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Looks for a violation of the partitions' rules, cheapest trials first. A counterexample is the name of a trial. */
public final class PartitionHunt implements Hunt {
    private interface Trial {
        void run() throws InterruptedException, ReflectiveOperationException;
    }

    private final Map<String, Trial> trials = new LinkedHashMap<>();

    public PartitionHunt() {
        for (Class<?> type : List.of(
                PolledLeaseStoreTest.class,
                ConfiguredMemberStoreTest.class,
                ElectedMemberLeaseTest.class,
                LostDataTest.class,
                LayoutSwitchTest.class,
                PartitionCountTest.class,
                TransferTest.class,
                FailingWorkTest.class,
                RebalancerTest.class)) {
            addTests(type);
        }
        addSeeds(6, 0, 20);
        for (boolean adds : new boolean[] {true, false}) {
            trials.put(
                    "PendingAssignmentsTest, " + (adds ? "add" : "settle"),
                    () -> new PendingAssignmentsTest().addingAndSettlingWaitForEarlierCommitsAndBlockNoLaterOne(adds));
        }
        trials.put("InFlightTest", () -> new InFlightTest().closingWaitsForRunningWorkAndRefusesNewWork());
        for (Beginning beginning : Beginning.values()) {
            trials.put(beginning + ", one disturbance", () -> new HistorySearch(beginning, 3, 1).all());
        }
        addSeeds(6, 20, 800);

        for (int i = 0; i < 300; i++) {
            int seed = i;
            trials.put("long history, seed " + seed, () -> RandomHistoriesTest.runLongHistory(seed));
        }
        addSeeds(25, 0, 3_000);
    }

    /** The tests without parameters. They use no threads, so a mutant fails them at once. */
    private void addTests(Class<?> type) {
        Stream.of(type.getDeclaredMethods())
                .filter(method -> method.isAnnotationPresent(Test.class))
                .sorted(Comparator.comparing(Method::getName))
                .forEach(method -> trials.put(type.getSimpleName() + "." + method.getName(), () -> run(type, method)));
    }

    private static void run(Class<?> type, Method test) throws ReflectiveOperationException {
        test.setAccessible(true);
        test.invoke(type.getDeclaredConstructor().newInstance());
    }

    private void addSeeds(int rounds, int from, int to) {
        for (int i = from; i < to; i++) {
            int seed = i;
            for (Beginning beginning : Beginning.values()) {
                trials.put(
                        beginning + ", " + rounds + " rounds, seed " + seed,
                        () -> new HistorySearch(beginning, rounds, Integer.MAX_VALUE).one(seed));
            }
        }
    }

    @Override
    public Optional<String> search() {
        return trials.keySet().stream().filter(name -> replay(name).isPresent()).findFirst();
    }

    @Override
    public Optional<String> replay(String name) {
        try {
            trials.getOrDefault(name, () -> {}).run();
            return Optional.empty();
        } catch (AssertionError e) {
            return Optional.of(String.valueOf(e.getMessage()));
        } catch (InvocationTargetException e) {
            return Optional.of(String.valueOf(e.getCause()));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
