package io.leasehold.internal.crash;

import io.leasehold.store.LeaseStore.CrashDetector;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads from {@code /proc} whether a process on this host has ended. A process is identified by the host's boot id, the
 * PID and time namespaces, its PID and its start time.
 *
 * <p>Machines that were restored from one snapshot share the boot id and the namespaces. So a missing process counts as
 * ended only if it was seen running here before, or has left a {@link LeaderMarker}. A process on a clone with the same
 * PID and start time can't be told apart.
 *
 * <p>Nothing is detected across containers, because each has its own PID namespace, or if {@code /proc} is mounted with
 * {@code hidepid}.
 */
final class LinuxCrashDetector implements CrashDetector {
    private enum Presence {
        RUNNING,
        ZOMBIE,
        ABSENT,
        /** The PID has another start time. */
        REPLACED,
        UNKNOWN
    }

    private static final Pattern NAME = Pattern.compile("host:([^/]+)/\\d+/\\d*/(\\d+)/(\\d+)");
    private static final Pattern ONE_PID_NAMESPACE = Pattern.compile("(?m)^NSpid:\\s+\\d+$");
    private static final Pattern FILE_SYSTEM_USER = Pattern.compile("(?m)^Uid:.*\\s(\\d+)$");

    // Indexes in /proc/<pid>/stat, counted from the field after the program's name, which may contain blanks.
    private static final int STATE = 0;
    private static final int THREADS = 17;
    private static final int START_TIME = 19;

    private final Path proc;

    /** Cached, so that a leader on another host costs no I/O. */
    private volatile String ownBoot = "";

    /** The last leader that was seen running on this kernel. */
    private volatile String seenHere = "";

    LinuxCrashDetector(Path proc) {
        this.proc = proc;
    }

    /** Asks the kernel for the PID, because the JVM remembers the one from before a restore. */
    @Override
    public String process() throws IOException {
        String stat = read("self/stat");
        return name(pid(stat), fields(stat)[START_TIME]);
    }

    @Override
    public boolean hasEnded(String process, boolean overdue) throws IOException {
        return hasEnded(process, process.equals(seenHere) ? Set.of(Presence.ABSENT, Presence.REPLACED) : Set.of());
    }

    /**
     * Checks a process that has left a {@link LeaderMarker}. Its PID must be unused, because CRIU restores a process
     * with the same PID.
     */
    boolean hasEndedHere(String process) throws IOException {
        return hasEnded(process, Set.of(Presence.ABSENT));
    }

    /**
     * Checks last that the host is still the same and shows all processes, because this process may have been migrated.
     */
    private boolean hasEnded(String process, Set<Presence> gone) throws IOException {
        Matcher name = NAME.matcher(process);
        if (!name.matches() || !name.group(1).equals(ownBoot())) {
            return false;
        }
        Presence presence = presence(name.group(2), name.group(3));
        if (presence == Presence.RUNNING) {
            seenHere = process;
        }
        boolean ended = presence == Presence.ZOMBIE || gone.contains(presence);
        return ended && process.equals(name(name.group(2), name.group(3)));
    }

    /**
     * Picks this detector's entry from the process names in a lease record. Returns an empty string if there is none.
     */
    static String nameIn(String processes) {
        for (String name : processes.split(" ", -1)) {
            if (NAME.matcher(name).matches()) {
                return name;
            }
        }
        return "";
    }

    boolean hasThisBootId(String process) throws IOException {
        return !process.isEmpty() && process.startsWith("host:" + ownBoot() + "/");
    }

    /** Compares only the PID and the start time, which is cheap enough for every renewal. */
    boolean isThisProcess(String process) throws IOException {
        String stat = read("self/stat");
        return process.endsWith("/" + pid(stat) + "/" + fields(stat)[START_TIME]);
    }

    /** The owner of the files that this process creates. */
    int user() throws IOException {
        Matcher user = FILE_SYSTEM_USER.matcher(read("self/status"));
        if (!user.find()) {
            throw new IOException(proc + " doesn't show this process's user");
        }
        return Integer.parseUnsignedInt(user.group(1));
    }

    /**
     * Matches the device number, because a path can have several mounts, and {@code FileStore} may report a hidden one.
     */
    boolean isTmpfs(long device) throws IOException {
        long major = (device >> 8) & 0xfff;
        long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
        return Pattern.compile("(?m)^\\d+ \\d+ " + major + ":" + minor + " .* - tmpfs ")
                .matcher(read("self/mountinfo"))
                .find();
    }

    private Presence presence(String pid, String startTime) throws IOException {
        String[] stat;
        try {
            stat = fields(read(pid + "/stat"));
        } catch (NoSuchFileException e) {
            // Linux also reports a missing file when it is short of memory. The directory listing is reliable.
            try (DirectoryStream<Path> found = Files.newDirectoryStream(proc, pid)) {
                return found.iterator().hasNext() ? Presence.UNKNOWN : Presence.ABSENT;
            }
        }
        if (!stat[START_TIME].equals(startTime)) {
            return Presence.REPLACED;
        }
        // A zombie's other threads may still run.
        return stat[STATE].equals("Z") && stat[THREADS].equals("1") ? Presence.ZOMBIE : Presence.RUNNING;
    }

    private static String pid(String stat) {
        return stat.substring(0, stat.indexOf(' '));
    }

    private static String[] fields(String stat) {
        return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    }

    /** Includes the time namespace, because start times are relative to its clock. */
    private String name(String pid, String startTime) throws IOException {
        if (!ONE_PID_NAMESPACE.matcher(read("self/status")).find()
                || read("self/mountinfo").contains("hidepid")) {
            throw new IOException(proc + " doesn't show all processes of this PID namespace");
        }
        return "host:" + bootId() + "/" + namespace("pid") + "/" + namespace("time") + "/" + pid + "/" + startTime;
    }

    private String ownBoot() throws IOException {
        if (ownBoot.isEmpty()) {
            ownBoot = bootId();
        }
        return ownBoot;
    }

    private String bootId() throws IOException {
        return read("sys/kernel/random/boot_id").strip();
    }

    private String namespace(String kind) throws IOException {
        try {
            return Files.readSymbolicLink(proc.resolve("self/ns/" + kind))
                    .toString()
                    .replaceAll("\\D", "");
        } catch (NoSuchFileException e) {
            return "";
        }
    }

    private String read(String file) throws IOException {
        return Files.readString(proc.resolve(file), StandardCharsets.ISO_8859_1);
    }
}
