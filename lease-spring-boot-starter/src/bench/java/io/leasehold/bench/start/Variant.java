package io.leasehold.bench.start;

import io.leasehold.bench.start.Application.LeaseholdJob;
import io.leasehold.bench.start.Application.ShedLockJob;
import io.leasehold.bench.start.Application.UnlockedJob;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** An application that is measured. */
enum Variant {
    NO_LOCK("No lock", UnlockedJob.class),
    SHEDLOCK("ShedLock", ShedLockJob.class),
    LEASEHOLD("Leasehold", LeaseholdJob.class),
    KILLED("Leasehold after `kill -9`", LeaseholdJob.class),
    OTHER("Other jars of Leasehold", LeaseholdJob.class);

    static final String OTHER_JARS = System.getProperty("leasehold.bench.other", "");

    final String title;
    final Class<?> job;

    Variant(String title, Class<?> job) {
        this.title = title;
        this.job = job;
    }

    /** Leaves out the jars of the other variants, which would add auto-configurations. */
    String classPath() {
        List<String> entries = new ArrayList<>();
        for (String entry : System.getProperty("leasehold.bench.application").split(File.pathSeparator, -1)) {
            if (uses(Path.of(entry).getFileName().toString())) {
                entries.add(entry);
            }
        }
        if (this == OTHER) {
            entries.add(OTHER_JARS);
        }
        return String.join(File.pathSeparator, entries);
    }

    private boolean uses(String jar) {
        if (jar.startsWith("lease-")) {
            return this == LEASEHOLD || this == KILLED;
        }
        return this == SHEDLOCK || !jar.startsWith("shedlock-");
    }
}
