package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.support.FakeStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** No row commits without its checkpoint while a restore replaces the state table. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class RestoredTableTest {
    private static final String WARNING = "is not fenced, so its work can be done twice";

    private final FakeStream stream = new FakeStream();

    private static ApplicationContextRunner withTwoPools(String url) {
        return runner(() -> new DriverManagerDataSource(url), url);
    }

    private static void administer(String url, String sql) {
        new JdbcTemplate(new DriverManagerDataSource(url)).execute(sql);
    }

    @Test
    void anEventWhoseSnapshotHidesTheNewTableRollsBack() throws Exception {
        String url = Database.POSTGRESQL.create();
        ApplicationContextRunner runner = runner(url)
                .withPropertyValues("spring.datasource.hikari.transaction-isolation=TRANSACTION_REPEATABLE_READ")
                .withBean("feed", LeaderStream.class, () -> stream);
        lead(runner, leader -> {
            Throwable failure = catchThrowable(() -> stream.reading(0).handle("1", () -> {
                leader.insert(1);
                administer(
                        url,
                        "alter table lease_state rename to old; create table lease_state (like old); drop table old");
            }));

            assertThat(leader.orders()).isEmpty();
            assertThat(failure).isNotNull();
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
    void anEventOnAnotherPoolIsNeitherStoredNorSetAsideWhileTheTableIsMissing(Database server) throws Exception {
        String url = server.create();
        lead(withTwoPools(url).withBean("feed", LeaderStream.class, () -> stream), leader -> {
            LeaderStream.Reading reading = stream.reading(0);
            List<Integer> setAside = new ArrayList<>();
            administer(url, "drop table lease_state");

            Throwable failure = catchThrowable(() ->
                    reading.handle(List.of(1), String::valueOf, leader::insert, (event, cause) -> setAside.add(event)));

            assertThat(leader.orders()).isEmpty();
            assertThat(setAside).isEmpty();
            assertThat(failure).hasStackTraceContaining("as in a restore");
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
    void aTransactionOnAnotherPoolIsFencedIfTheTableIsBackAtItsCommit(Database server, CapturedOutput log)
            throws Exception {
        String url = server.create();
        lead(withTwoPools(url), leader -> {
            administer(url, "alter table lease_state rename to away");

            leader.store(1, () -> administer(url, "alter table away rename to lease_state"));

            assertThat(leader.storedState()).isEqualTo(Map.of("last", "1"));
            assertThat(log).doesNotContain(WARNING);
        });
    }
}
