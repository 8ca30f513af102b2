package io.leasehold.spring.sqs;

import static org.awaitility.Awaitility.await;

import io.leasehold.faults.FaultProxy;
import io.leasehold.spring.support.LostSourceContract;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@NullMarked
@Tag("full")
class SqsLostSourceTest extends LostSourceContract {
    private static final SqsTechnology SQS = new SqsTechnology();

    private String suffix = "";

    SqsLostSourceTest() {
        super(SQS);
    }

    @Override
    protected FaultProxy newRoute() throws IOException {
        return new FaultProxy(SQS.port());
    }

    @Override
    protected List<String> connectingTo(int port) {
        return List.of("sqs-port=" + port);
    }

    /** A container whose listeners are all busy doesn't poll. */
    @Override
    protected void awaitResponse() {
        int before = SQS.polls().ended();
        await().until(() -> SQS.polls().ended() > before || SQS.polls().open() == 0);
    }

    @Override
    protected String destination() {
        return super.destination() + suffix;
    }

    @Test
    void theStandbyTakesOverAFifoQueue() {
        suffix = ".fifo";
        try {
            theStandbyTakesOverIfOnlyTheLeaderLosesItsSource();
        } finally {
            suffix = "";
        }
    }

    @Test
    void theStandbyTakesOverFromASilentSource() {
        theStandbyTakesOverIfTheSourceGoesSilent();
    }
}
