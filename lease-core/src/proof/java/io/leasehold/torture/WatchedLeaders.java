package io.leasehold.torture;

import io.leasehold.store.LeaseStore.CrashDetector;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Records each leader that the built-in detector, which is asked first, has checked. Detects nothing itself. */
final class WatchedLeaders implements CrashDetector {
    private static final String PREFIX = "pid:";

    private final History history;
    private final Set<String> recorded = ConcurrentHashMap.newKeySet();

    WatchedLeaders(History history) {
        this.history = history;
    }

    @Override
    public String process() {
        return PREFIX + ProcessHandle.current().pid();
    }

    @Override
    public boolean hasEnded(String process, boolean overdue) {
        if (process.startsWith(PREFIX) && recorded.add(process)) {
            history.note(
                    HistoryEvent.WATCHED, 0, Long.parseLong(process.substring(PREFIX.length())), HistoryLine.NO_DETAIL);
        }
        return false;
    }
}
