package io.leasehold.faults;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/** Sends signals with the shell's own {@code kill}, because a slim system has no program of that name. */
@NullMarked
public final class Signals {
    private Signals() {}

    /** Sends the signal with a name such as {@code STOP}, and fails if the process is gone. */
    public static void send(String signal, long pid) throws IOException {
        Process shell = new ProcessBuilder("sh", "-c", "kill -s " + signal + " " + pid)
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (shell.onExit().join().exitValue() != 0) {
            throw new IOException("Can't send " + signal + " to process " + pid + ": " + output);
        }
    }
}
