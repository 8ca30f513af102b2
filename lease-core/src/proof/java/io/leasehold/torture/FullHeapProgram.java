package io.leasehold.torture;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.SurrenderReason;
import io.leasehold.file.FileStores;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One process that contends for a lease and fills its own heap to the last byte when it is told to. Unlike {@link
 * ReplicaProgram} it writes nothing down meanwhile, because that would need memory.
 */
final class FullHeapProgram implements LeaseListener {
    static final String FILL = "fill";
    static final String STATUS = "status";

    private static final int LARGEST_PIECE = 1 << 18;

    private volatile boolean working;

    /** The arguments are the directory and the ttl. */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        FullHeapProgram program = new FullHeapProgram();
        try (LeaderLease lease = new LeaderLease(
                LeaseSettings.builder("orders")
                        .ttl(Duration.parse(arguments[1]))
                        .build(),
                FileStores.lease(directory.resolve("lease"), "orders", FileStores.Options.DEFAULTS),
                FileStores.state(directory.resolve("state"), "orders", FileStores.Options.DEFAULTS))) {
            lease.addListener(program);
            lease.start();
            BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String command = commands.readLine(); command != null; command = commands.readLine()) {
                if (command.startsWith(FILL)) {
                    fill(Duration.parse(command.substring(FILL.length() + 1)));
                }
                System.out.println(status(lease.isHeld(), program.working) + "; " + lease.status());
            }
        }
    }

    /** What the answer to a command says. */
    static String status(boolean held, boolean working) {
        return "held " + held + ", working " + working;
    }

    @Override
    public void onAcquired(Lease lease) {
        working = true;
    }

    @Override
    public void onSurrendered(Lease lease, SurrenderReason reason) {
        working = false;
    }

    /** Takes what there is, in smaller and smaller pieces, and again whatever becomes free. */
    private static void fill(Duration time) {
        long untilNs = System.nanoTime() + time.toNanos();
        @Nullable Object[] taken = null;
        int size = LARGEST_PIECE;
        while (untilNs - System.nanoTime() > 0) {
            try {
                @Nullable Object[] more = new Object[size];
                more[0] = taken;
                taken = more;
            } catch (OutOfMemoryError e) {
                size = Math.max(1, size / 2);
                LockSupport.parkNanos(taken, 1);
            }
        }
    }
}
