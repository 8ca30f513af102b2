package io.leasehold.spring.transaction;

import io.leasehold.jdbc.PostgresServer;
import io.leasehold.spring.manual.NumberFeed;
import io.leasehold.spring.support.BootModules;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Leaders that are frozen past their ttl, and killed, while their stream stores the events of an endless feed. */
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@Tag("full")
class KilledStreamsTest {
    private static final boolean SOAK = Boolean.getBoolean("leasehold.soak");
    private static final int ROUNDS = Integer.getInteger("leasehold.killed-streams.rounds", SOAK ? 20 : 2);
    private static final long SEED = Long.getLong("leasehold.killed-streams.seed", 1);
    private static final int LONGEST_PAUSE_MS = 500;

    @Test
    void noEventIsLostAndNoneStoredTwice(@TempDir Path directory) throws Exception {
        Random random = new Random(SEED);
        String url = PostgresServer.url() + "?user=postgres";
        try (NumberFeed feed = new NumberFeed(Long.MAX_VALUE);
                StoringProcesses run = new StoringProcesses(
                        "killed-streams", StreamingProgram.class, List.of(StreamingProgram.TABLE), url, directory)) {
            String[] options = {"--feed=" + feed.uri(), "--" + BootModules.only("jdbc", "transaction")};
            run.execute("create table " + StreamingProgram.TABLE + " (number bigint not null)");
            run.start(options);
            run.awaitSuccessor(0);
            for (int round = 0; round < ROUNDS; round++) {
                run.start(options);
                Thread.sleep(random.nextInt(LONGEST_PAUSE_MS));
                run.freeze();
                // The thawed process takes over next, so its old reading has had its chance to write.
                Thread.sleep(random.nextInt(LONGEST_PAUSE_MS));
                run.kill();
            }
            run.check();
        }
    }
}
