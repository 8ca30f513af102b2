package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.state.LeaderState;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** The example of a record as a checkpoint. */
class CursorTest {
    record Cursor(Instant time, long id) {}

    interface Export {
        Cursor sendAfter(Cursor cursor);
    }

    private static void run(LeaderState state, Export export) {
        Cursor cursor = state.get("cursor", Cursor.class).orElse(new Cursor(Instant.EPOCH, 0));
        state.commitValue("cursor", export.sendAfter(cursor));
    }

    @Test
    void eachRunContinuesAtTheCursor() {
        Export export = cursor -> new Cursor(cursor.time().plusSeconds(1), cursor.id() + 1);
        Applications.with()
                .withPropertyValues("lease.name=orders", "lease.store=none")
                .run(context -> {
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                    LeaderState state = context.getBean(LeaderState.class);

                    run(state, export);
                    run(state, export);

                    assertThat(state.get("cursor")).contains("{\"time\":\"1970-01-01T00:00:02Z\",\"id\":2}");
                });
    }
}
