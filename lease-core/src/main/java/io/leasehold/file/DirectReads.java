package io.leasehold.file;

import io.leasehold.internal.Mount;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads files with {@code O_DIRECT}, for which a client of NFS 4.1 or later declines a delegation. The server makes a
 * rename wait for each host that has one, so an unreachable reader would stop the leader. Only for NFS, because other
 * file systems require aligned reads. Thread-safe.
 *
 * <p>A {@code FileChannel} is unsuitable: an interrupt closes it, and its opening makes a further request, whose
 * failure leaks the descriptor.
 */
final class DirectReads {
    static final int LARGEST_READ = 256 * 1024;
    static final int SHARED_BUFFERS = 4;
    private static final int SMALL_READ = 8 * 1024;
    private static final int UNSHARED_READ = 64 * 1024;

    /** For large files. Given a heap buffer, the JDK keeps a direct one of that size for each thread. */
    private static final Queue<ByteBuffer> BUFFERS = new ConcurrentLinkedQueue<>();

    private static final Semaphore UNALLOCATED = new Semaphore(SHARED_BUFFERS);

    /** On another thread, an error would leave the caller waiting forever. */
    private static final ExecutorService CALLER =
            new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>()) {
                @Override
                public void execute(Runnable read) {
                    read.run();
                }
            };

    private static final @Nullable OpenOption DIRECT = findOption(Mount.TABLE);

    private DirectReads() {}

    /** Whether this JRE can read directly. It isn't asked on NFS, where a timeout could pass for a refusal. */
    static boolean areSupported() {
        return DIRECT != null;
    }

    /** Returns null if the module {@code jdk.unsupported} is missing, or if the provider of the path refuses the option. */
    static @Nullable OpenOption findOption(Path probe) {
        try {
            OpenOption option = (OpenOption) Class.forName("com.sun.nio.file.ExtendedOpenOption")
                    .getField("DIRECT")
                    .get(null);
            try {
                open(probe, option).close();
            } catch (IOException e) {
                // The provider has accepted the option, and only this file hasn't.
            }
            return option;
        } catch (ReflectiveOperationException | UnsupportedOperationException e) {
            return null;
        }
    }

    static AsynchronousFileChannel open(Path file) throws IOException {
        return open(file, Objects.requireNonNull(DIRECT));
    }

    static AsynchronousFileChannel open(Path file, OpenOption option) throws IOException {
        return AsynchronousFileChannel.open(file, Set.of(option), CALLER);
    }

    /** Reads at most {@code limit} bytes, and closes the file. */
    static byte[] read(AsynchronousFileChannel file, int limit) throws IOException {
        try (file) {
            long size = file.size();
            ByteArrayOutputStream contents = new ByteArrayOutputStream();
            while (contents.size() < limit) {
                // A read beyond the end of the file also costs a request for each rsize of its length.
                int wanted = (int) Math.min(limit - contents.size(), Math.max(SMALL_READ, size + 1 - contents.size()));
                if (!readPart(file, size, wanted, contents)) {
                    break;
                }
            }
            return contents.toByteArray();
        }
    }

    /** Appends the next bytes. Returns false at the end of the file. */
    private static boolean readPart(AsynchronousFileChannel file, long size, int wanted, ByteArrayOutputStream contents)
            throws IOException {
        ByteBuffer shared = wanted > SMALL_READ ? borrowBuffer() : null;
        ByteBuffer buffer = shared != null ? shared : ByteBuffer.allocate(Math.min(wanted, UNSHARED_READ));
        try {
            int count = file.read(buffer.limit(Math.min(wanted, buffer.capacity())), contents.size())
                    .get();
            boolean isShort = buffer.hasRemaining();
            byte[] part = new byte[buffer.flip().remaining()];
            buffer.get(part);
            contents.writeBytes(part);
            // A read can be short anywhere, and the size can come from a cache, so the two have to agree.
            return count >= 0 && !(isShort && contents.size() == size);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } finally {
            if (shared != null) {
                BUFFERS.add(shared.clear());
            }
        }
    }

    /** Doesn't wait, because the reads that hold the buffers may be blocked on another mount. */
    private static @Nullable ByteBuffer borrowBuffer() {
        ByteBuffer free = BUFFERS.poll();
        try {
            return free == null && UNALLOCATED.tryAcquire() ? ByteBuffer.allocateDirect(LARGEST_READ) : free;
        } catch (OutOfMemoryError e) {
            // Smaller reads may still fit. Each further attempt would wait for a garbage collection again.
            UNALLOCATED.drainPermits();
            return null;
        }
    }
}
