package io.leasehold.spring.internal.transaction;

import java.util.List;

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
}
