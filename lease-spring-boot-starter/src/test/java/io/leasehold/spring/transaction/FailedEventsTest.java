package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.support.FakeStream;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowingConsumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A stream sets an event aside after its rollback. An order that was set aside is stored with a negative number. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class FailedEventsTest {

    private final FakeStream stream = new FakeStream();
    private final List<Exception> failures = new ArrayList<>();

    String newDatabase() throws SQLException {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }

    final void lead(String url, ThrowingConsumer<OrderApplication> test) {
        OrderApplication.lead(runner(url).withBean("feed", LeaderStream.class, () -> stream), test);
    }

    final LeaderStream.Reading reading() {
        return stream.reading(0);
    }

    /** Each event inserts its order in a {@code @Transactional} service, and then does the rest. */
    final void handle(OrderApplication leader, List<Integer> events, Consumer<Integer> rest) {
        reading()
                .handle(
                        events,
                        String::valueOf,
                        event -> leader.inTransaction(() -> {
                            leader.insert(event);
                            rest.accept(event);
                        }),
                        (event, failure) -> {
                            leader.insert(-event);
                            failures.add(failure);
                        });
    }

    static String position(OrderApplication leader) {
        return leader.storedState().getOrDefault("stream.feed", "none");
    }

    @Test
    void aBatchKeepsItsGoodEventsAndSetsTheOthersAside(CapturedOutput log) throws Exception {
        lead(newDatabase(), leader -> {
            handle(leader, List.of(1, 2, 3, 4), event -> {
                if (event % 2 == 0) {
                    leader.insert(event);
                }
            });

            assertThat(leader.orders()).containsExactly(-4, -2, 1, 3);
            assertThat(failures).hasSize(2).hasOnlyElementsOfType(DuplicateKeyException.class);
            assertThat(position(leader)).isEqualTo("4");
            assertThat(log).contains("has set aside an event that failed with");

            List<String> positions = new ArrayList<>();
            handle(leader, List.of(), event -> {});
            handle(leader, List.of(5, 6), event -> positions.add(position(leader)));
            assertThat(positions).as("one transaction").containsExactly("4", "4");
            assertThat(position(leader)).isEqualTo("6");
        });
    }

    @Test
    void anEventThatFailsInItsCommitIsSetAside() throws Exception {
        lead(newDatabase(), leader -> {
            handle(
                    leader,
                    List.of(1),
                    event ->
                            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                                @Override
                                public void beforeCommit(boolean readOnly) {
                                    throw new IllegalStateException("The flush has failed");
                                }
                            }));

            assertThat(leader.orders()).containsExactly(-1);
            assertThat(position(leader)).isEqualTo("1");
        });
    }

    @Test
    void aBatchThatFailsAfterItsCommitIsNeitherRepeatedNorSetAside() throws Exception {
        lead(newDatabase(), leader -> {
            assertThatThrownBy(() -> handle(
                            leader,
                            List.of(1, 2),
                            event -> TransactionSynchronizationManager.registerSynchronization(
                                    new TransactionSynchronization() {
                                        @Override
                                        public void afterCommit() {
                                            throw new IllegalStateException("The callback has failed");
                                        }
                                    })))
                    .hasMessage("The callback has failed");

            assertThat(leader.orders()).containsExactly(1, 2);
            assertThat(position(leader)).isEqualTo("2");
        });
    }

    @Test
    void anEventThatTheApplicationDoesNotSetAsideIsReadAgain() throws Exception {
        lead(newDatabase(), leader -> {
            LeaderStream.Reading reading = reading();
            assertThatThrownBy(() ->
                            reading.handle(List.of(1, 1, 2), String::valueOf, leader::insert, (event, failure) -> {
                                leader.insert(-event);
                                throw new IllegalStateException("Try again");
                            }))
                    .hasMessage("Try again");

            assertThat(leader.orders()).containsExactly(1);
            assertThat(position(leader)).isEqualTo("1");
            assertThatThrownBy(() -> reading.handle("3", () -> {})).isInstanceOf(CancellationException.class);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"hand-over", "other lease", "error"})
    void aFailureThatIsNotTheEventsSetsNothingAside(String cause) throws Exception {
        lead(newDatabase(), leader -> {
            assertThatThrownBy(() -> handle(leader, List.of(1), event -> {
                        if (cause.equals("error")) {
                            throw new StackOverflowError(cause);
                        }
                        if (cause.equals("other lease")) {
                            throw new NotHolderException(cause);
                        }
                        leader.context().getBean(LeaderLease.class).stepDown();
                        throw new IllegalStateException(cause);
                    }))
                    .hasMessage(cause);

            assertThat(leader.orders()).isEmpty();
            assertThat(position(leader)).isEqualTo("none");
        });
    }
}
