package io.leasehold.spring.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.LeaderLease;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.jdbc.core.simple.JdbcClient;

/** The application around a recipe, which {@link RecipeProcesses} starts. It stores numbers, and can fail or hang at some of them. */
@EnableAutoConfiguration
class RecipeProgram {
    private static final String NEEDED =
            "(io\\.leasehold|org\\.springframework\\.boot\\.(autoconfigure|jdbc|transaction))\\..*";

    private final JdbcClient jdbc;
    private final int process;
    private final long hangAt;
    private final Set<Long> failOnceAt = ConcurrentHashMap.newKeySet();

    RecipeProgram(
            JdbcClient jdbc,
            @Value("${lease.holder-id}") int process,
            @Value("${hang-at:0}") long hangAt,
            @Value("${fail-once-at:}") Set<Long> failOnceAt) {
        this.jdbc = jdbc;
        this.process = process;
        this.hangAt = hangAt;
        this.failOnceAt.addAll(failOnceAt);
    }

    /** Obeys the commands on the standard input, and exits with the test's JVM. The arguments are properties of Spring. */
    static void run(String[] arguments, Class<?>... beans) throws IOException {
        String unneeded = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> !name.matches(NEEDED))
                .collect(Collectors.joining(","));
        LeaderLease lease = new SpringApplicationBuilder(RecipeProgram.class)
                .sources(beans)
                .web(WebApplicationType.NONE)
                .properties("spring.autoconfigure.exclude=" + unneeded)
                .run(arguments)
                .getBean(LeaderLease.class);
        var commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String command = commands.readLine(); command != null; command = commands.readLine()) {
            if (command.equals("step down")) {
                lease.stepDown();
            }
            var threads = Thread.getAllStackTraces().keySet().stream().map(Thread::getName);
            System.out.println("Answer to " + command + ": " + threads.toList());
        }
        Runtime.getRuntime().halt(0);
    }

    /** Also stores who has stored the number, and in whose term. The delay lets most faults hit an open transaction. */
    void store(long number) {
        // A statement of its own, because MySQL would lock the rows that an insert selects.
        long epoch =
                jdbc.sql("select max(epoch) from lease_state").query(Long.class).single();
        jdbc.sql("insert into numbers (number, process, epoch) values (?, ?, ?)")
                .params(number, process, epoch)
                .update();
        LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
        if (failOnceAt.remove(number)) {
            throw new IllegalStateException("Failing at " + number);
        }
        if (number == hangAt) {
            System.out.println("Hanging at " + number);
            new Semaphore(0).acquireUninterruptibly();
        }
    }
}
