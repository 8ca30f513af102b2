package io.leasehold.spring.manual;

import static io.leasehold.spring.LeaderLifecycle.ALL_WORK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.transaction.Database;
import io.leasehold.spring.transaction.PatientFencingCheck;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The README's listener has a transactional handler and a file lease, and follows the short way in recovery.md. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class MoveToTheDatabaseTest {
    private static final String FENCED = "Transactions of the leader: fenced";

    private final MockPubSub pubSub = new MockPubSub();
    private final ApplicationContextRunner service;
    private final ApplicationContextRunner inFiles;

    MoveToTheDatabaseTest(@TempDir Path directory) throws Exception {
        String url = Database.POSTGRESQL.create();
        JdbcClient.create(new DriverManagerDataSource(url))
                .sql(Manual.readme().code("sql", "orders"))
                .update();
        service = Applications.with("autoconfigure.aop", "jdbc", "transaction")
                .withPropertyValues("spring.datasource.url=" + url)
                .withBean(PubSubTemplate.class, () -> pubSub.template)
                .withUserConfiguration(OrderMessagesTest.Table.class, OrderMessages.class, PatientFencingCheck.class);
        inFiles = service.withPropertyValues("lease.file.path=" + directory);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theTransactionsAreFencedAndEpochsAndPausesStartAgain(boolean keepsThePath, CapturedOutput output) {
        inFiles.run(first -> store(1));
        inFiles.run(second -> {
            store(2);
            assertThat(epoch(second)).isEqualTo(2);
            assertThat(second.getBean(LeaderLifecycle.class).pause(ALL_WORK)).isTrue();
        });
        assertThat(output)
                .contains("not fenced", "lease.store=jdbc", "recovery.md")
                .doesNotContain(FENCED);

        moved(keepsThePath ? inFiles : service).run(third -> {
            store(3);
            assertThat(epoch(third)).isEqualTo(1);
            assertThat(Applications.column(third, "select number from orders order by 1", Long.class))
                    .containsExactly(1L, 2L, 3L);
        });
        assertThat(output).contains(FENCED);
    }

    @Test
    void itAlsoHelpsAfterMovingOnlyTheState(CapturedOutput output) {
        inFiles.run(first -> store(1));
        inFiles.withPropertyValues("lease.state.store=jdbc", "lease.jdbc.initialize-schema=always")
                .run(stuck -> await().untilAsserted(() -> assertThat(output).contains("No instance leads")));

        moved(service).run(next -> store(2));

        assertThat(output).contains("lacks the checkpoints", FENCED);
    }

    private static ApplicationContextRunner moved(ApplicationContextRunner runner) {
        return Applications.configured(
                runner,
                Page.read(Manual.ROOT.resolve("lease-core/docs/recovery.md")).code("yaml", "store: jdbc"));
    }

    private void store(int number) {
        await().until(() -> pubSub.open().contains("orders"));
        assertThat(pubSub.deliver("orders", "{\"number\": " + number + ", \"text\": \"tea\"}"))
                .isEqualTo("ack");
    }

    private static long epoch(ApplicationContext context) {
        return context.getBean(LeaderLease.class).requireEpoch();
    }
}
