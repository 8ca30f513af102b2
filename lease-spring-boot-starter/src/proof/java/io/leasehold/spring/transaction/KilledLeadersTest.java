package io.leasehold.spring.transaction;

import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Leaders that are killed, and frozen past their ttl, while they write rows and checkpoints in one transaction. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class KilledLeadersTest {
    private static final boolean SOAK = Boolean.getBoolean("leasehold.soak");
    private static final int ROUNDS = Integer.getInteger("leasehold.killed-leaders.rounds", SOAK ? 4 : 1);
    private static final int PROCESSES = ROUNDS > 1 ? 3 : 2;

    @TempDir
    Path directory;

    @Test
    void nothingIsLostAndNothingStoredTwiceOnPostgres() throws Exception {
        nothingIsLostAndNothingStoredTwice(Database.POSTGRESQL);
    }

    @ParameterizedTest
    @EnumSource(names = "POSTGRESQL", mode = EnumSource.Mode.EXCLUDE)
    @Tag("full")
    void nothingIsLostAndNothingStoredTwice(Database database) throws Exception {
        String name = "killed-" + database.name().toLowerCase(Locale.ROOT);
        try (StoringProcesses run =
                new StoringProcesses(name, StoringProgram.class, StoringProgram.TABLES, database.url(), directory)) {
            for (String table : StoringProgram.TABLES) {
                // A key makes the successor wait for a frozen leader's transaction, which H2 can't abort.
                boolean keyed = table.equals("by_polling") && database != Database.H2;
                run.execute("create table " + table + " (id " + database.idType + " primary key, number bigint not null"
                        + (keyed ? " unique)" : ")"));
            }
            for (int i = 0; i < PROCESSES; i++) {
                run.start();
            }
            run.awaitSuccessor(0);
            for (int round = 0; round < ROUNDS; round++) {
                if (round > 0) {
                    run.start();
                }
                // Of two processes, the thawed one has to take over from the killed one.
                run.freeze();
                run.kill();
            }
            run.check();
        }
    }
}
