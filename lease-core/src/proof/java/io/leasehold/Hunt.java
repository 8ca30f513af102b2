package io.leasehold;

import java.util.Optional;

/**
 * Looks for a violation in the code that the implementation was loaded with. A counterexample is one line of text that
 * reproduces a violation, such as a seed or a schedule. This is the only type of the project that mutants share with the tests.
 */
public interface Hunt {
    /** Returns the first counterexample within a fixed number of states or seeds. */
    Optional<String> search();

    /** Returns the violation that a counterexample leads to; empty if there is none, or if it doesn't fit the code. */
    Optional<String> replay(String counterexample);
}
