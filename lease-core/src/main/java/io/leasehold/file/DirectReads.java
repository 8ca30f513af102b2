package io.leasehold.file;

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
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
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

    /** The JDK keeps a buffer for each thread, as large as its largest read, unless it is given a direct one. */
    private static final Queue<ByteBuffer> BUFFERS =
            new ConcurrentLinkedQueue<>(Stream.generate(() -> ByteBuffer.allocateDirect(LARGEST_READ))
                    .limit(SHARED_BUFFERS)
                    .toList());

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
        ByteBuffer shared = BUFFERS.poll();
        try (file) {
            return read(file, limit, shared != null ? shared : ByteBuffer.allocate(SMALL_READ));
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } finally {
            if (shared != null) {
                BUFFERS.add(shared);
            }
        }
    }

    /** A read can be short, and the size can come from a cache. They show the end of the file only if they agree. */
    private static byte[] read(AsynchronousFileChannel file, int limit, ByteBuffer buffer)
            throws IOException, ExecutionException, InterruptedException {
        long size = file.size();
        ByteArrayOutputStream contents = new ByteArrayOutputStream();
        while (contents.size() < limit) {
            // A read beyond the end of the file also costs a request for each rsize of its length.
            long wanted = Math.min(limit - contents.size(), Math.max(SMALL_READ, size + 1 - contents.size()));
            buffer.clear().limit((int) Math.min(wanted, buffer.capacity()));
            int count = file.read(buffer, contents.size()).get();
            boolean isShort = buffer.hasRemaining();
            byte[] part = new byte[buffer.flip().remaining()];
            buffer.get(part);
            contents.writeBytes(part);
            if (count < 0 || (isShort && contents.size() == size)) {
                break;
            }
        }
        return contents.toByteArray();
    }
}
