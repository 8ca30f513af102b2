package io.leasehold.spring.internal.transaction;

import io.leasehold.state.StateStore;
import java.util.List;
import java.util.Optional;

/** The findings about the application's transactions, for the startup log and {@code --lease.check}. */
public interface FencingFindings {

    enum Result {
        PASS,
        /** Transactions aren't known to be fenced. */
        WARN,
        /** Every transaction fails. */
        FAIL
    }

    record Finding(Result result, String text) {}

    /** Tries each transaction manager, which may wait a few seconds for its database. */
    List<Finding> find();

    /** Names a {@code @LeaderOnly} method of these beans whose database transaction can't include the state. */
    Optional<String> methodOutside(StateStore state, List<String> beans);
}
