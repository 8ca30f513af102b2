package io.leasehold.spring.sqs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.ListeningReplica;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class SqsTest extends ListenerContract {
    private static final SqsTechnology SQS = new SqsTechnology();

    SqsTest() {
        super(SQS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStandbyDoesNotAcknowledgeACallThatItCannotRun(boolean caught) {
        aCallOnAStandbyReturnsTheMessage(caught);
    }

    @Test
    void handOversRepeatNoMessageAndDeadLetterNone() {
        SQS.deliverOnlyOnce(destination());

        assertThat(aBacklogSurvivesHandOvers(20)).doesNotHaveDuplicates();
    }

    /** With the library's defaults, a stop drops an incomplete batch of acknowledgements that follows a complete one. */
    @Test
    void aStopDeletesEveryHandledMessage() {
        SQS.deliverOnlyOnce(destination());
        AtomicInteger begun = new AtomicInteger();
        ListeningReplica leader;
        try (LeaderLease other = holdElsewhere()) {
            IntStream.range(0, 20).forEach(i -> publishOneMore());
            leader = start((lease, text) -> {
                int number = begun.incrementAndGet();
                if (number > 10) {
                    stepDownAndAwaitTheStop(lease);
                }
                if (number == 20) {
                    throw new Fatal();
                }
            });
        }
        await().until(() -> begun.get() == 20);

        leader.close();

        assertThat(SQS.hidden(destination())).as("only the failed one").isOne();
    }
}
