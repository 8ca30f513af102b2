package io.leasehold.torture;

import io.leasehold.Requirements;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** What a run of these tests can be asked for, and what they need of the machine. */
final class Torture {
    /** How often the randomly chosen trouble is made. */
    static final String ROUNDS = "leasehold.torture.rounds";

    /** Makes other choices; what the processes are doing meanwhile is theirs. */
    static final String SEED = "leasehold.torture.seed";

    /** How many times longer every ttl is, for a machine that is too busy for short ones. */
    static final String PACE = "leasehold.torture.pace";

    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private Torture() {}

    static int pace() {
        return Integer.getInteger(PACE, 1);
    }

    /** The second value in a soak run, otherwise the first. */
    static <T> T orInSoak(T usual, T soak) {
        return Boolean.getBoolean("leasehold.soak") ? soak : usual;
    }

    /** A wait whose timeout only guards against a hang. */
    static ConditionFactory await(String what) {
        return Awaitility.await(what)
                .atMost(TIMEOUT)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10));
    }

    /** The source of all choices of one scenario, whose seed is printed. */
    static Random random(String scenario) {
        long seed = Long.getLong(SEED, 1);
        System.out.println("torture: " + scenario + ", -D" + SEED + "=" + seed);
        return new Random(seed);
    }

    static void requireSignals() throws IOException, InterruptedException {
        Requirements.require(
                Command.succeeds("sh", "-c", "kill -s 0 $$"), "there is no shell that can stop and continue processes");
    }

    static void requireRoot() throws IOException, InterruptedException {
        Requirements.require(Command.succeeds("sh", "-c", "test \"$(id -u)\" = 0"), "only root can mount file systems");
    }

    static void requireTool(String reason, String... command) throws IOException, InterruptedException {
        Requirements.require(Command.succeeds(command), reason);
    }

    static List<String> withOpenFiles(int most) {
        return List.of("sh", "-c", "ulimit -n " + most + " && exec \"$@\"", "sh");
    }
}
