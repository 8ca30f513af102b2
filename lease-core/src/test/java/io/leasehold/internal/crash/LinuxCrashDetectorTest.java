package io.leasehold.internal.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.NeedsSymbolicLinks;
import io.leasehold.faults.Signals;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Detects the end of a process on this host, with a fake {@code /proc} and with real processes. */
@NeedsSymbolicLinks
class LinuxCrashDetectorTest {
    private static final Path PROC = Path.of("/proc");
    private static final String BOOT = "0d5e7a4e-5b0e-4c3c-9f0e-2f6d3f6f2a11";
    private static final String LEADER = "host:" + BOOT + "/40/50/7/183418";

    @TempDir
    Path proc;

    private LinuxCrashDetector processes;

    @BeforeEach
    void show() throws IOException {
        processes = new LinuxCrashDetector(proc);
        write("sys/kernel/random/boot_id", BOOT + "\n");
        write("self/status", "Name:\tjava\nNSpid:\t12\nState:\tR\n");
        write("self/mountinfo", "22 28 0:21 / /proc rw,relatime - proc proc rw\n");
        write("self/stat", stat("R", 30, "99"));
        Files.createDirectories(proc.resolve("self/ns"));
        Files.createSymbolicLink(proc.resolve("self/ns/pid"), Path.of("pid:[40]"));
        Files.createSymbolicLink(proc.resolve("self/ns/time"), Path.of("time:[50]"));
    }

    private void write(String file, String contents) throws IOException {
        Files.createDirectories(proc.resolve(file).getParent());
        Files.writeString(proc.resolve(file), contents);
    }

    private static String stat(String state, int threads, String startTime) {
        return "7 (a (b) c) " + state + " 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 " + threads + " 0 " + startTime
                + " 1\n";
    }

    private boolean hasEnded(String process) throws IOException {
        return processes.hasEnded(process, false);
    }

    @Test
    void aProcessIsNamedByItsHostItsNumberAndItsStart() throws Exception {
        assertThat(processes.process()).isEqualTo("host:" + BOOT + "/40/50/7/99");
    }

    private void seeAliveAndRemove(String process) throws IOException {
        write("7/stat", stat("R", 30, "183418"));
        assertThat(hasEnded(process)).isFalse();
        Files.delete(proc.resolve("7/stat"));
        Files.delete(proc.resolve("7"));
    }

    @Test
    void aProcessThatWasSeenAndIsGoneHasEnded() throws Exception {
        seeAliveAndRemove(LEADER);
        assertThat(hasEnded(LEADER)).isTrue();
    }

    @Test
    void aProcessThatWasNeverSeenMayRunOnACloneOfThisMachine() throws Exception {
        assertThat(hasEnded(LEADER)).isFalse();
        Files.createDirectory(proc.resolve("7"));
        assertThat(hasEnded(LEADER)).isFalse();
        write("7/stat", stat("R", 30, "183419"));
        assertThat(hasEnded(LEADER)).isFalse();
        Files.move(proc.resolve("7"), proc.resolve("8"));
        assertThat(hasEnded(LEADER)).isFalse();
    }

    @Test
    void seeingOneLeaderIsNoEvidenceForTheNext() throws Exception {
        seeAliveAndRemove(LEADER);
        assertThat(hasEnded(LEADER.replace("/7/", "/8/"))).isFalse();
    }

    @Test
    void aProcessThatIsThereHasNot() throws Exception {
        write("7/stat", stat("T", 30, "183418"));
        assertThat(hasEnded(LEADER)).isFalse();
    }

    @Test
    void anotherProcessWithItsNumberBeganLater() throws Exception {
        seeAliveAndRemove(LEADER);
        write("7/stat", stat("R", 30, "183419"));
        assertThat(hasEnded(LEADER)).isTrue();
    }

    @Test
    void aZombieHasEndedWhenItsOtherThreadsHave() throws Exception {
        write("7/stat", stat("Z", 2, "183418"));
        assertThat(hasEnded(LEADER)).isFalse();
        write("7/stat", stat("Z", 1, "183418"));
        assertThat(hasEnded(LEADER)).isTrue();
    }

    @Test
    void aListedButUnreadableProcessDoesNotCountAsEnded() throws Exception {
        seeAliveAndRemove(LEADER);
        Files.createDirectory(proc.resolve("7"));
        assertThat(hasEnded(LEADER)).isFalse();
        Files.createDirectory(proc.resolve("7/stat"));
        assertThatThrownBy(() -> hasEnded(LEADER)).isInstanceOf(IOException.class);
    }

    @Test
    void nothingIsKnownOfProcessesElsewhere() throws Exception {
        for (String elsewhere : List.of(
                LEADER.replace("0d5e", "1d5e"), LEADER.replace("/40/", "/41/"), LEADER.replace("/50/", "/51/"))) {
            seeAliveAndRemove(elsewhere);
            assertThat(hasEnded(elsewhere)).isFalse();
        }
        assertThat(hasEnded("pod:shop/orders-0/1/2")).isFalse();
        assertThat(hasEnded("")).isFalse();
    }

    @Test
    void detectionFailsIfProcIsMountedWithHidepid() throws Exception {
        seeAliveAndRemove(LEADER);
        write("self/mountinfo", "22 28 0:21 / /proc rw,relatime - proc proc rw,hidepid=invisible\n");
        assertThatThrownBy(() -> hasEnded(LEADER)).isInstanceOf(IOException.class);
        assertThatThrownBy(processes::process).isInstanceOf(IOException.class);
    }

    @Test
    void theProcessesOfAnotherNamespaceSayNothing() throws Exception {
        seeAliveAndRemove(LEADER);
        write("self/status", "Name:\tjava\nNSpid:\t4711\t12\n");
        assertThatThrownBy(() -> hasEnded(LEADER)).isInstanceOf(IOException.class);
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "Needs Linux's /proc")
    void aRealProcessHasEndedOnceItIsKilledAndNotWhileItIsFrozen() throws Exception {
        LinuxCrashDetector real = new LinuxCrashDetector(PROC);
        Process sleeping = new ProcessBuilder("sleep", "100").start();
        try {
            String name = nameOf(sleeping.pid());
            assertThat(real.process()).isEqualTo(nameOf(ProcessHandle.current().pid()));
            assertThat(real.hasEnded(real.process(), false)).isFalse();
            assertThat(real.hasEnded(name, false)).isFalse();
            Signals.send("STOP", sleeping.pid());
            assertThat(real.hasEnded(name, false)).isFalse();
            sleeping.destroyForcibly().waitFor();
            assertThat(real.hasEnded(name, false)).isTrue();
        } finally {
            sleeping.destroyForcibly().waitFor();
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "Needs Linux's /proc")
    void aRealZombieProcessCountsAsEnded() throws Exception {
        Process parent = new ProcessBuilder("sh", "-c", "sleep 100 & echo $!; exec sleep 100").start();
        try (BufferedReader output = parent.inputReader()) {
            long pid = Long.parseLong(output.readLine());
            String name = nameOf(pid);
            // The shell would reap its child; sleep does not.
            await().until(() ->
                    Files.readString(PROC.resolve(parent.pid() + "/comm")).startsWith("sleep"));
            ProcessHandle.of(pid).orElseThrow().destroyForcibly();
            await().until(() -> new LinuxCrashDetector(PROC).hasEnded(name, false));
        } finally {
            parent.destroyForcibly().waitFor();
        }
    }

    /** As the process would name itself. */
    private static String nameOf(long pid) throws IOException {
        String stat = Files.readString(PROC.resolve(pid + "/stat"));
        String startTime = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[19];
        return new LinuxCrashDetector(PROC).process().replaceFirst("\\d+/\\d+$", pid + "/" + startTime);
    }
}
