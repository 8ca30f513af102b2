package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class BrokenTagTest {
    @ParameterizedTest
    @CsvSource({"POSTGRESQL, pg_backend_pid()", "MARIADB, connection_id()", "MYSQL, connection_id()"})
    void aConnectionThatBreaksAtTheTagIsNoFaultOfTheSetUp(Database server, String session, CapturedOutput log)
            throws Exception {
        String url = server.create();
        JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(url));
        lead(runner(url), leader -> {
            TransactionTemplate outer = leader.context().getBean(TransactionTemplate.class);

            assertThatThrownBy(() -> outer.executeWithoutResult(unused -> {
                        Long id = leader.jdbc().queryForObject("select " + session, Long.class);
                        admin.execute(
                                server == Database.POSTGRESQL
                                        ? "select pg_terminate_backend(" + id + ", 60000)"
                                        : "kill " + id);
                        leader.store(1, () -> {});
                    }))
                    .isInstanceOf(RuntimeException.class);

            assertThat(log).doesNotContain("can't abort", "can't be watched");
            assertThat(leader.storedState()).isEmpty();
        });
    }
}
