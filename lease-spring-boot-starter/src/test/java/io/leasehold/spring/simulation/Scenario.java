package io.leasehold.spring.simulation;

import io.leasehold.spring.simulation.Choice.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** The choices of one run. The seed also decides when the events happen, and what they hit. */
record Scenario(long seed, Platform platform, List<Choice> choices) {
    private static final int CANDIDATES = 2000;

    static Scenario of(long seed, List<Platform> platforms) {
        Random random = new Random(new SplittableRandom(seed).nextLong());
        List<Choice> choices = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            List<Choice> all = new ArrayList<>(Choice.of(kind));
            Collections.shuffle(all, random);
            choices.addAll(kind == Kind.ALWAYS ? all : all.subList(0, 1 + random.nextInt(all.size() * 2 / 3)));
        }
        return new Scenario(seed, platforms.get((int) (seed % platforms.size())), choices);
    }

    /** The seeds of the property {@code leasehold.application.seeds}, such as {@code 7} or {@code 1-100}. Without it, {@link #covering}. */
    static Stream<Scenario> selected(List<Platform> platforms, boolean allPairs) {
        String seeds = System.getProperty("leasehold.application.seeds");
        if (seeds == null) {
            return covering(platforms, allPairs).stream();
        }
        String[] ends = seeds.split("-", 2);
        return LongStream.rangeClosed(Long.parseLong(ends[0]), Long.parseLong(ends[ends.length - 1]))
                .mapToObj(seed -> of(seed, platforms));
    }

    /** Few scenarios in which each choice meets each platform, and each other choice if {@code allPairs} is set. */
    static List<Scenario> covering(List<Platform> platforms, boolean allPairs) {
        Map<Scenario, Set<String>> uncovered = new LinkedHashMap<>();
        for (int seed = 1; seed <= CANDIDATES; seed++) {
            Scenario candidate = of(seed, platforms);
            uncovered.put(candidate, candidate.pairs(allPairs));
        }
        List<Scenario> chosen = new ArrayList<>();
        while (!uncovered.isEmpty()) {
            var best = Collections.max(
                    uncovered.entrySet(),
                    Comparator.comparingInt(entry -> entry.getValue().size()));
            Set<String> covered = Set.copyOf(best.getValue());
            chosen.add(best.getKey());
            uncovered.values().forEach(pairs -> pairs.removeIf(covered::contains));
            uncovered.values().removeIf(Set::isEmpty);
        }
        return chosen;
    }

    Set<String> pairs(boolean ofChoices) {
        Set<String> pairs = new HashSet<>();
        for (Choice first : choices) {
            pairs.add(platform.name() + " " + first);
            choices.stream()
                    .filter(second -> ofChoices && first.compareTo(second) < 0)
                    .forEach(second -> pairs.add(first + " " + second));
        }
        return pairs;
    }

    boolean has(Choice choice) {
        return choices.contains(choice);
    }

    List<Choice> events() {
        return choices.stream().filter(choice -> choice.kind == Kind.EVENT).toList();
    }

    List<Work> works() {
        return choices.stream()
                .flatMap(choice -> Work.of(choice, has(Choice.SECOND_LEASE)))
                .toList();
    }

    List<Work> jobs() {
        return works().stream().filter(Work::isJob).toList();
    }

    @Override
    public String toString() {
        return "seed " + seed + " on " + platform.name() + ": " + choices;
    }
}
