package io.leasehold.spring;

import static org.awaitility.Awaitility.await;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class SqsTest extends ListenerContract {
    private static final SqsTechnology SQS = new SqsTechnology();

    SqsTest() {
        super(SQS);
    }

    @Test
    void handOversRepeatNoMessageAndDeadLetterNone() {
        SQS.deliverOnlyOnce(destination());

        // The last batch of ten is incomplete.
        aBacklogSurvivesHandOvers(35);

        await().until(() -> SQS.hidden(destination()) == 0);
    }
}
