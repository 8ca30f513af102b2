package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.MongoOrders.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.faults.Signals;
import io.leasehold.spring.transaction.FreezingProgram.Moment;
import io.leasehold.state.StateStoreException;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A leader's process is stopped inside a MongoDB transaction, and continues after another instance has done the work. */
@Tag("full")
class FrozenOnMongoTest {

    /** Jars that the program doesn't need, and that would slow down its start. */
    private static final Pattern UNUSED = Pattern.compile(
            "spring-boot-(?![0-9]|autoconfigure|transaction|persistence|mongodb|data-mongodb|data-commons)"
                    + "|spring-(amqp|cloud|data-(jpa|redis)|integration|jms|kafka|pulsar|rabbit|web)"
                    + "|hibernate|jakarta.validation|artemis|jooq|kafka|kubernetes|lettuce|netty|reactor|scala|tomcat|vertx");

    private static final String TTL = "lease.ttl=16s";

    /** A call times out after half of it, which has to cover a slow disk. */
    private static final String RENEW_INTERVAL = "lease.renew-interval=5s";

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void nothingIsLostAndNothingStoredTwice(Moment moment) throws Exception {
        String[] database = MongoOrders.newDatabase();
        Path marker = directory.resolve("frozen");
        Path log = directory.resolve("log");
        Process frozen = start(database, log, "--moment=" + moment, "--marker=" + marker);
        try {
            patiently().until(() -> Files.exists(marker) || !frozen.isAlive());
            assertThat(frozen.isAlive()).as(Files.readString(log)).isTrue();

            MongoOrders.runner(database)
                    .withUserConfiguration(MongoOrders.Transactions.class, FreezingProgram.Work.class)
                    .withPropertyValues(TTL, RENEW_INTERVAL)
                    .run(successor -> {
                        MongoOrders orders = MongoOrders.of(successor);
                        patiently().until(() -> orders.numbers().contains(FreezingProgram.LAST));

                        Signals.send("CONT", frozen.pid());
                        patiently().until(() -> Files.readString(log).contains(FreezingProgram.THAWED));

                        assertThat(orders.numbers())
                                .isEqualTo(IntStream.rangeClosed(1, FreezingProgram.LAST)
                                        .boxed()
                                        .toList());
                        // The read may time out on a slow disk, but its first result has to be right.
                        assertThat(patiently()
                                        .ignoreExceptionsInstanceOf(StateStoreException.class)
                                        .until(new OrderApplication(successor)::storedState, Objects::nonNull))
                                .containsEntry("last", Integer.toString(FreezingProgram.LAST));
                    });
        } finally {
            frozen.destroyForcibly().waitFor();
        }
    }

    private static Process start(String[] database, Path log, String... options) throws Exception {
        String classPath = Stream.of(
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))
                                .split(File.pathSeparator))
                .filter(entry -> !UNUSED.matcher(new File(entry).getName()).lookingAt())
                .collect(Collectors.joining(File.pathSeparator));
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx160m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath,
                FreezingProgram.class.getName(),
                "--lease.name=orders",
                "--" + TTL,
                "--" + RENEW_INTERVAL));
        Stream.of(database).forEach(property -> command.add("--" + property));
        command.addAll(List.of(options));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }
}
