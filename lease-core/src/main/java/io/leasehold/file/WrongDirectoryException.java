package io.leasehold.file;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a directory may not be the one that holds the lease's history. Its marker is missing, damaged or that of
 * another lease, or the directory is a copy, or it has two histories.
 */
final class WrongDirectoryException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String problem;
    private final String action;

    WrongDirectoryException(String problem, String action, @Nullable Throwable cause) {
        super(problem + ". " + action, cause);
        this.problem = problem;
        this.action = action;
    }

    String problem() {
        return problem;
    }

    String action() {
        return action;
    }
}
