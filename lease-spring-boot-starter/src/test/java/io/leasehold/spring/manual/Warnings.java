package io.leasehold.spring.manual;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.test.system.CapturedOutput;

/** Finds the lines of a log that ask for the user's attention. */
@NullMarked
final class Warnings {
    private static final Pattern WARNING_OR_ADVICE =
            Pattern.compile(" (WARN|ERROR) |[.;] (Add|Declare|Move|Set|To|Use) ");

    /** These apply if the test's process pauses. */
    private static final Pattern OF_A_SLOW_MACHINE = Pattern.compile(" within \\d|retrying|Thread starvation");

    /** The first test that uses files on Windows gets this one. */
    private static final String OF_WINDOWS = "the file store is only for development";

    /** The temporary directory may be in a container or in memory. */
    private static final Pattern OF_THE_MOUNT = Pattern.compile("LeaseDirectoryCheck.*elsewhere can't see it");

    private Warnings() {}

    static List<String> in(CapturedOutput output) {
        return output.getOut()
                .lines()
                .filter(WARNING_OR_ADVICE.asPredicate())
                .filter(OF_A_SLOW_MACHINE.asPredicate().negate())
                .filter(OF_THE_MOUNT.asPredicate().negate())
                .filter(line -> !line.contains(OF_WINDOWS))
                .toList();
    }
}
