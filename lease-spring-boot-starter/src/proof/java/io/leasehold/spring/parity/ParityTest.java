package io.leasehold.spring.parity;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.parity.Trial.Outcome;
import io.leasehold.spring.transaction.Database;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Jobs and listeners leave the same rows, mails and exceptions with and without Leasehold. */
@NullMarked
class ParityTest {
    private static final List<String> REFUSED = List.of("NotHolderException");

    static List<Trial> onPostgres() throws SQLException {
        return trials(create(Database.POSTGRESQL, "text unique deferrable initially deferred"));
    }

    static List<Trial> onMariaDb() throws SQLException {
        return trials(create(Database.MARIADB, "varchar(100) unique"));
    }

    private static List<Trial> trials(String url) {
        List<Trial> trials = new ArrayList<>();
        for (Class<?> bean : List.of(
                Trial.Job.class,
                Trial.TransactionalJob.class,
                Trial.Listener.class,
                Trial.TransactionalListener.class)) {
            for (Body body : Body.values()) {
                trials.add(new Trial(url, bean, body, false));
                trials.add(new Trial(url, bean, body, true));
            }
        }
        return trials;
    }

    private static String create(Database server, String textType) throws SQLException {
        String url = server.create();
        new JdbcTemplate(new DriverManagerDataSource(url))
                .execute("create table orders (number int primary key, text " + textType + ")");
        return url;
    }

    @ParameterizedTest
    @MethodSource("onPostgres")
    void theOutcomeIsThatOfPlainSpring(Trial trial) throws Exception {
        Outcome plain = trial.run(false);
        assertThat(plain.mails()).containsOnlyOnce("begun");

        assertThat(trial.run(true)).as("%s", trial).isEqualTo(withDocumentedDifferences(trial, plain));
    }

    @ParameterizedTest
    @MethodSource("onMariaDb")
    @Tag("full")
    void theSameHoldsOnMariaDb(Trial trial) throws Exception {
        theOutcomeIsThatOfPlainSpring(trial);
    }

    /** The section "Differences from plain Spring" in transactions.md lists each of them. */
    private static Outcome withDocumentedDifferences(Trial trial, Outcome plain) {
        if (trial.shutsDown() && endsTransactionWithCheckedException(trial)) {
            return new Outcome(List.of(), List.of("begun"), REFUSED);
        }
        List<String> exceptions =
                returnsFromAbortedTransaction(trial) ? List.of("TransactionFailure") : plain.exceptions();
        boolean isMessageRefused = trial.shutsDown() && trial.isListener() && !exceptions.isEmpty();
        return new Outcome(plain.rows(), plain.mails(), isMessageRefused ? REFUSED : exceptions);
    }

    private static boolean endsTransactionWithCheckedException(Trial trial) {
        return switch (trial.body()) {
            case PASSES_ON_FROM_A_SERVICE, CATCHES_FROM_A_NEW_TRANSACTION -> true;
            case THROWS_CHECKED -> trial.isTransactional();
            case CATCHES_FROM_A_SERVICE, CATCHES_FROM_A_SAVEPOINT -> !trial.isTransactional();
            default -> false;
        };
    }

    private static boolean returnsFromAbortedTransaction(Trial trial) {
        return trial.url().startsWith("jdbc:postgresql:")
                && trial.isTransactional()
                && trial.body() == Body.TRUNCATES_AND_CATCHES_A_DUPLICATE;
    }
}
