package io.leasehold.internal.crash;

import io.leasehold.store.LeaseStore.CrashDetector;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The crash detectors of one lease. A detector that fails counts as "not certain". Thread-safe. */
public final class CrashDetectors {
    private static final Logger LOG = LoggerFactory.getLogger(CrashDetectors.class);

    /** The width of the column {@code process} in the JDBC store. */
    private static final int MAX_PROCESS_LENGTH = 600;

    private final List<CrashDetector> detectors;
    private final @Nullable LeaderMarker leaderMarker;
    private volatile boolean enabled = true;

    public CrashDetectors(List<CrashDetector> detectors) {
        this(detectors, null);
    }

    private CrashDetectors(List<CrashDetector> detectors, @Nullable LeaderMarker leaderMarker) {
        this.detectors = new CopyOnWriteArrayList<>(detectors);
        this.leaderMarker = leaderMarker;
    }

    /** Detects crashes on the same Linux host. */
    public static CrashDetectors defaults() {
        return onHost(Path.of("/proc"), Path.of("/dev/shm"), Clock.systemUTC());
    }

    static CrashDetectors onHost(Path proc, Path memory, Clock clock) {
        LinuxCrashDetector host = new LinuxCrashDetector(proc);
        return new CrashDetectors(List.of(host), new LeaderMarker(host, memory, clock));
    }

    public void add(CrashDetector detector) {
        detectors.add(detector);
    }

    /** Disables all detectors permanently, including those that are added later. */
    public void disable() {
        enabled = false;
    }

    boolean isEnabled() {
        return enabled;
    }

    @Nullable
    LeaderMarker leaderMarker() {
        return leaderMarker;
    }

    boolean isEmpty() {
        return detectors.isEmpty();
    }

    /** Each detector's name for this process, separated by blanks. May be empty. */
    String ownProcess() {
        StringBuilder names = new StringBuilder();
        for (CrashDetector detector : detectors) {
            try {
                String name = detector.process();
                names.append(names.isEmpty() ? "" : " ").append(name);
            } catch (Throwable e) {
                LOG.debug("{} can't identify this process; standbys wait for the ttl if it crashes", detector, e);
            }
        }
        return names.length() > MAX_PROCESS_LENGTH ? "" : names.toString();
    }

    /** Whether any detector is certain that the process has ended. May block. */
    boolean hasEnded(String process, boolean overdue) {
        for (CrashDetector detector : detectors) {
            try {
                for (String name : process.split(" ", -1)) {
                    if (detector.hasEnded(name, overdue)) {
                        return true;
                    }
                }
            } catch (Throwable e) {
                LOG.debug("{} can't determine whether the leader's process has ended", detector, e);
            }
        }
        return false;
    }
}
