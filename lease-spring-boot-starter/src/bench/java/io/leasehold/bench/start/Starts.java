package io.leasehold.bench.start;

import io.leasehold.bench.start.Instance.FirstRun;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/**
 * Measures the time from a JVM's start to its job's first run, and prints a table in Markdown.
 *
 * <p>The job is {@code @Transactional}, in an application with Spring MVC, the actuator and existing tables in
 * PostgreSQL. The variants alternate. {@code -Dleasehold.bench.only} selects constants of {@code Variant}.
 * {@code -Dleasehold.bench.other=CORE.jar:STARTER.jar}, with absolute paths, adds another version.
 */
final class Starts {
    private final JdbcClient jdbc;
    private final String url;
    private final Map<Variant, List<FirstRun>> runs = new EnumMap<>(Variant.class);

    private Starts(EmbeddedPostgres server) {
        jdbc = JdbcClient.create(server.getPostgresDatabase());
        url = server.getJdbcUrl("postgres", "postgres");
        new ResourceDatabasePopulator(new ClassPathResource("io/leasehold/jdbc/schema-postgresql.sql"))
                .execute(server.getPostgresDatabase());
        jdbc.sql("create table shedlock (name varchar(64) primary key, lock_until timestamp not null,"
                        + " locked_at timestamp not null, locked_by varchar(255) not null)")
                .update();
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        try (EmbeddedPostgres server = EmbeddedPostgres.builder()
                .setServerConfig("fsync", "on")
                .setServerConfig("synchronous_commit", "on")
                .start()) {
            Starts starts = new Starts(server);
            starts.measure(selectedVariants(), Integer.getInteger("leasehold.bench.rounds", 7));
            starts.print();
        }
    }

    private static List<Variant> selectedVariants() {
        String only = System.getProperty("leasehold.bench.only", "");
        Stream<Variant> named = only.isEmpty()
                ? Stream.of(Variant.values())
                : Stream.of(only.split(",", -1)).map(Variant::valueOf);
        return named.filter(variant -> variant != Variant.OTHER || !Variant.OTHER_JARS.isEmpty())
                .toList();
    }

    /** Each round begins with another variant, so that other load affects all alike. */
    private void measure(List<Variant> variants, int rounds) throws IOException, InterruptedException {
        List<Variant> order = new ArrayList<>(variants);
        for (int round = 0; round < rounds; round++) {
            for (Variant variant : order) {
                FirstRun run = start(variant);
                runs.computeIfAbsent(variant, unused -> new ArrayList<>()).add(run);
                System.err.println(variant + ": " + run);
            }
            Collections.rotate(order, 1);
        }
    }

    private FirstRun start(Variant variant) throws IOException, InterruptedException {
        if (variant == Variant.KILLED) {
            try (Instance leader = new Instance(variant, url)) {
                leader.awaitFirstRun();
                awaitRenewal(variant);
                leader.kill();
            }
        }
        // The last shutdown may have interrupted ShedLock's release.
        jdbc.sql("update shedlock set lock_until = locked_at").update();
        try (Instance instance = new Instance(variant, url)) {
            return instance.awaitFirstRun();
        }
    }

    /** The leader creates its marker in the background, just after its first renewal. */
    private void awaitRenewal(Variant variant) throws InterruptedException {
        long begunNs = System.nanoTime();
        long first = sequence(variant);
        while (sequence(variant) == first) {
            if (System.nanoTime() - begunNs > Instance.TIMEOUT.toNanos()) {
                throw new IllegalStateException("The leader hasn't renewed its lease");
            }
            Thread.sleep(100);
        }
        Thread.sleep(1000);
    }

    private long sequence(Variant variant) {
        return jdbc.sql("select sequence from lease where name = ?")
                .param(variant.toString())
                .query(Long.class)
                .single();
    }

    private void print() {
        System.out.println("| Application | First run after | Share of ShedLock | CPU time | Loaded classes |");
        System.out.println("| --- | --- | --- | --- | --- |");
        List<FirstRun> baseline = runs.get(Variant.SHEDLOCK);
        runs.forEach((variant, all) -> System.out.printf(
                Locale.ROOT,
                "| %s | %s | %s | %.1f s | %,.0f |%n",
                variant.title,
                withRange("%.2f s (%.2f – %.2f)", sorted(all, FirstRun::seconds)),
                baseline == null || variant == Variant.SHEDLOCK
                        ? ""
                        : withRange("%.0f %% (%.0f – %.0f)", sortedPercentages(all, baseline)),
                median(sorted(all, FirstRun::cpuSeconds)),
                median(sorted(all, FirstRun::classes))));
    }

    /** Compares within each round, because a machine's speed drifts. */
    private static double[] sortedPercentages(List<FirstRun> all, List<FirstRun> baseline) {
        return IntStream.range(0, all.size())
                .mapToDouble(round ->
                        100 * all.get(round).seconds() / baseline.get(round).seconds())
                .sorted()
                .toArray();
    }

    private static double[] sorted(List<FirstRun> all, ToDoubleFunction<FirstRun> figure) {
        return all.stream().mapToDouble(figure).sorted().toArray();
    }

    private static String withRange(String format, double[] sorted) {
        return String.format(Locale.ROOT, format, median(sorted), sorted[0], sorted[sorted.length - 1]);
    }

    private static double median(double[] sorted) {
        return sorted[sorted.length / 2];
    }
}
