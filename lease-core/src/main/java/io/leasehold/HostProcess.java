package io.leasehold;

import io.leasehold.store.LeaseStore.CrashDetector;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds out from Linux whether a process on this host has ended. It is named by the boot of the host, the PID namespace, its
 * number there and the time of its start. Machines restored from one snapshot share the boot id and the namespaces, so a missing
 * process has ended only if it was seen here before. A clone's process with the same number and start time still passes for it.
 */
final class HostProcess implements CrashDetector {
    private enum Presence {
        RUNNING,
        ZOMBIE,
        ABSENT,
        UNKNOWN
    }

    private static final Pattern NAME = Pattern.compile("host:([^/]+)/\\d+/\\d*/(\\d+)/(\\d+)");
    private static final Pattern ONE_PID_NAMESPACE = Pattern.compile("(?m)^NSpid:\\s+\\d+$");

    // Counted from the field after the program's name, which may contain blanks.
    private static final int STATE = 0;
    private static final int THREADS = 17;
    private static final int START_TIME = 19;

    private final Path proc;

    /** The boot that this process began in. Leaders on other hosts are told by it without another look. */
    private volatile String ownBoot = "";

    /** The last leader that was found on this kernel. */
    private volatile String seenHere = "";

    /**
     * The processes that a file system shows.
     *
     * @param proc where it is mounted
     */
    HostProcess(Path proc) {
        this.proc = proc;
    }

    @Override
    public String process() throws IOException {
        return name(String.valueOf(ProcessHandle.current().pid()), stat("self")[START_TIME]);
    }

    /** That this is the process's host, and that its processes are all to be seen, is checked last: it has to be true still. */
    @Override
    public boolean hasEnded(String process, boolean overdue) throws IOException {
        Matcher name = NAME.matcher(process);
        if (!name.matches() || !name.group(1).equals(ownBoot())) {
            return false;
        }
        Presence presence = presence(name.group(2), name.group(3));
        if (presence == Presence.RUNNING) {
            seenHere = process;
        }
        boolean ended = presence == Presence.ZOMBIE || (presence == Presence.ABSENT && process.equals(seenHere));
        return ended && process.equals(name(name.group(2), name.group(3)));
    }

    private Presence presence(String pid, String startTime) throws IOException {
        String[] stat;
        try {
            stat = stat(pid);
        } catch (NoSuchFileException e) {
            // Linux also says this if it is short of memory for a file; its listing is complete all the same.
            try (DirectoryStream<Path> found = Files.newDirectoryStream(proc, pid)) {
                return found.iterator().hasNext() ? Presence.UNKNOWN : Presence.ABSENT;
            }
        }
        if (!stat[START_TIME].equals(startTime)) {
            return Presence.ABSENT;
        }
        // A zombie's other threads may still run.
        return stat[STATE].equals("Z") && stat[THREADS].equals("1") ? Presence.ZOMBIE : Presence.RUNNING;
    }

    private String[] stat(String pid) throws IOException {
        String stat = read(pid + "/stat");
        return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    }

    /** The time namespace counts, because start times are shown by its clock. */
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
