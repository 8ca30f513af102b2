package io.leasehold.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;

import io.leasehold.internal.Mount;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.CompletionHandler;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Reads without a delegation. A local disk needs aligned reads, so only the NFS test reads with the real option. */
class DirectReadsTest {
    private static final Mount NFS = new Mount("/", Path.of("/"), "nfs4 filer:/", "rw,vers=4.1,hard");
    private static final Mount DISK = new Mount("/", Path.of("/"), "ext4 /dev/sda1", "rw");
    private static final int ALL = Integer.MAX_VALUE;

    @TempDir
    Path directory;

    private static byte[] contents(int size) {
        byte[] contents = new byte[size];
        new Random(size).nextBytes(contents);
        return contents;
    }

    private Path file(byte[] contents) throws IOException {
        return Files.write(directory.resolve("term-1.json"), contents);
    }

    static IntStream sizes() {
        return IntStream.of(1, 8192, DirectReads.LARGEST_READ, 2 * DirectReads.LARGEST_READ)
                .flatMap(block -> IntStream.of(block - 1, block, block + 1));
    }

    @ParameterizedTest
    @MethodSource("sizes")
    void aFileIsReadUpToTheLimit(int size) throws Exception {
        Path file = file(contents(size));
        for (int limit : new int[] {0, 1, size, size + 1, ALL}) {
            assertThat(DirectReads.read(DirectReads.open(file, StandardOpenOption.READ), limit))
                    .isEqualTo(Arrays.copyOf(contents(size), Math.min(size, limit)));
        }
    }

    @ParameterizedTest
    @MethodSource("sizes")
    void aShortReadIsNotTheEnd(int size) throws Exception {
        assertThat(DirectReads.read(new Served(contents(size), size, 1000), ALL))
                .isEqualTo(contents(size));
    }

    @ParameterizedTest
    @CsvSource({"0", "100", "8191", "8192", "262144", "500000"})
    void anOutdatedSizeIsNotTheEnd(int cachedSize) throws Exception {
        assertThat(DirectReads.read(new Served(contents(300_000), cachedSize, ALL), ALL))
                .isEqualTo(contents(300_000));
    }

    @Test
    void aSmallFileCostsOneSmallRead() throws Exception {
        Served file = new Served(contents(700), 700, ALL);
        DirectReads.read(file, ALL);
        assertThat(file.lengths).containsExactly(8192);
    }

    @Test
    void aFailedReadClosesTheFileAndReturnsItsBuffer() {
        IOException timeout = new IOException("Input/output error");
        List<ByteBuffer> used = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            Served file = new Served(contents(20_000), 20_000, ALL);
            file.before = buffer -> {
                used.add(buffer);
                throw timeout;
            };
            assertThatThrownBy(() -> DirectReads.read(file, ALL)).isSameAs(timeout);
            assertThat(file.isOpen()).isFalse();
        }
        assertThat(used).allMatch(ByteBuffer::isDirect);
    }

    @Test
    void aReadDoesNotWaitWhileBlockedReadsHoldAllSharedBuffers() throws Exception {
        List<ByteBuffer> used = new ArrayList<>();
        readWithinReads(DirectReads.SHARED_BUFFERS + 2, used);
        assertThat(used).filteredOn(ByteBuffer::isDirect).hasSize(DirectReads.SHARED_BUFFERS);
    }

    private static void readWithinReads(int depth, List<ByteBuffer> used) throws IOException {
        Served file = new Served(contents(20_000 + depth), 20_000 + depth, ALL);
        file.before = buffer -> {
            file.before = next -> {};
            used.add(buffer);
            if (depth > 1) {
                readWithinReads(depth - 1, used);
            }
        };
        assertThat(DirectReads.read(file, ALL)).isEqualTo(contents(20_000 + depth));
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "Only Linux reads directly, and Windows has another channel")
    void anInterruptDoesNotKeepAReadFromAnswering() throws Exception {
        Path file = file(contents(700));
        Thread.currentThread().interrupt();
        try {
            assertThat(DirectReads.read(DirectReads.open(file, StandardOpenOption.READ), ALL))
                    .isEqualTo(contents(700));
        } finally {
            assertThat(Thread.interrupted()).as("the flag is kept").isTrue();
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, architectures = "amd64", disabledReason = "The flag's value depends on the platform")
    void theJdkPassesTheOptionToLinux() throws Exception {
        Path file = file(contents(1)).toRealPath();
        try (AsynchronousFileChannel unused = openOrAbort(file)) {
            assertThat(flagsOfDescriptor(file) & 0x4000).as("O_DIRECT").isNotZero();
        }
    }

    private static AsynchronousFileChannel openOrAbort(Path file) {
        try {
            return DirectReads.open(file);
        } catch (IOException e) {
            return abort("The temporary directory doesn't support O_DIRECT: " + e);
        }
    }

    private static int flagsOfDescriptor(Path file) throws IOException {
        for (String number : new SystemFiles(FileStores.Options.DEFAULTS).list(Path.of("/proc/self/fd"))) {
            if (Path.of("/proc/self/fd", number).toFile().getCanonicalPath().equals(file.toString())) {
                String flags = Files.readAllLines(Path.of("/proc/self/fdinfo", number)).stream()
                        .filter(line -> line.startsWith("flags:"))
                        .findFirst()
                        .orElseThrow();
                return Integer.parseInt(flags.substring("flags:".length()).strip(), 8);
            }
        }
        throw new AssertionError(file + " isn't open");
    }

    @ParameterizedTest
    @CsvSource({
        "nfs4 filer:/, 'rw,vers=4.1,hard', true",
        "nfs4 filer:/, 'rw,vers=4.2,soft', true",
        "nfs4 filer:/, 'rw,vers=4.0,hard', false",
        "nfs filer:/, 'rw,vers=3,mountvers=3', false",
        "cifs //filer/share, 'rw,vers=4.1', false",
        "ext4 /dev/sda1, rw, false"
    })
    void onlyNfs41AndLaterCanDeclineDelegations(String type, String options, boolean expected) {
        assertThat(new Mount("/", directory, type, options).canDeclineDelegations())
                .isEqualTo(expected);
    }

    @Test
    void theMountIsLookedUpOnceTheDirectoryExists() throws Exception {
        Queue<Mount> mounts = new ArrayDeque<>(List.of(DISK));
        SystemFiles files = new SystemFiles(FileStores.Options.DEFAULTS, path -> mounts.remove());
        Path file = directory.resolve("state/term-1.json");
        assertThat(files.read(file, ALL)).isNull();
        assertThat(mounts).hasSize(1);

        Files.createDirectory(directory.resolve("state"));
        Files.write(file, contents(700));
        assertThat(files.read(file, ALL)).isEqualTo(contents(700));
        assertThat(files.read(file, ALL)).isEqualTo(contents(700));
        assertThat(mounts).isEmpty();
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "Only Linux has a table of mounts")
    void aDirectoryThatHasMovedFromNfsToADiskIsStillRead() throws Exception {
        Queue<Mount> mounts = new ArrayDeque<>(List.of(NFS, DISK));
        FileOperations files =
                new ReopeningFiles(new SystemFiles(FileStores.Options.DEFAULTS, path -> mounts.remove()));
        assertThat(files.read(file(contents(700)), 701)).isEqualTo(contents(700));
    }

    @Test
    void aProviderCanRefuseTheOptionButAFailingFileCannot() throws Exception {
        try (FileSystem zip = FileSystems.newFileSystem(directory.resolve("other.zip"), Map.of("create", "true"))) {
            assertThat(DirectReads.findOption(zip.getPath("file"))).isNull();
        }
        assertThat(DirectReads.findOption(directory.resolve("missing"))).isNotNull();
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "Only Linux has a table of mounts")
    void aJreWithoutTheModuleReadsFromTheCacheAndHasAWarning() throws Exception {
        Path file = Files.writeString(directory.resolve("file"), "checkpoints");
        assertThat(run("--limit-modules=java.base", SmallJre.class, file))
                .contains("read checkpoints", "jdk.unsupported");
        assertThat(new MountCheck(directory, NFS).warning(false)).isNull();
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "Only Linux reads directly, and Windows has another channel")
    void aLargeFileIsReadWithoutRoomForASharedBuffer() throws Exception {
        assertThat(run("-XX:MaxDirectMemorySize=128k", LittleMemory.class, file(contents(600_000))))
                .contains("read 600000");
    }

    private static String run(String option, Class<?> program, Path file) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder builder = new ProcessBuilder(java, option, program.getName(), file.toString());
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    static final class LittleMemory {
        private LittleMemory() {}

        public static void main(String[] arguments) throws IOException {
            AsynchronousFileChannel file = DirectReads.open(Path.of(arguments[0]), StandardOpenOption.READ);
            System.out.println("read " + DirectReads.read(file, ALL).length);
        }
    }

    static final class SmallJre {
        private SmallJre() {}

        public static void main(String[] arguments) throws IOException {
            byte[] contents = new SystemFiles(FileStores.Options.DEFAULTS, path -> NFS).read(Path.of(arguments[0]), 99);
            System.out.println("read " + new String(Objects.requireNonNull(contents), StandardCharsets.UTF_8));
            System.out.println(new MountCheck(Path.of(arguments[0]), NFS).warning(false));
        }
    }

    private interface Hook {
        void run(ByteBuffer buffer) throws IOException;
    }

    /** A file whose reads may be short, and whose size may be outdated. */
    private static final class Served extends AsynchronousFileChannel {
        final List<Integer> lengths = new ArrayList<>();
        Hook before = buffer -> {};
        private final byte[] contents;
        private final int size;
        private final int longestRead;
        private boolean open = true;

        Served(byte[] contents, int size, int longestRead) {
            this.contents = contents;
            this.size = size;
            this.longestRead = longestRead;
        }

        @Override
        public Future<Integer> read(ByteBuffer buffer, long position) {
            lengths.add(buffer.remaining());
            int count = Math.min(Math.min(longestRead, buffer.remaining()), contents.length - (int) position);
            buffer.put(contents, (int) position, count);
            try {
                before.run(buffer);
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
            return CompletableFuture.completedFuture(count == 0 ? -1 : count);
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public boolean isOpen() {
            return open;
        }

        @Override
        public void close() {
            open = false;
        }

        @Override
        public <A> void read(ByteBuffer buffer, long position, A attachment, CompletionHandler<Integer, ? super A> to) {
            throw new UnsupportedOperationException();
        }

        @Override
        public <A> void write(
                ByteBuffer buffer, long position, A attachment, CompletionHandler<Integer, ? super A> to) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<Integer> write(ByteBuffer buffer, long position) {
            throw new UnsupportedOperationException();
        }

        @Override
        public AsynchronousFileChannel truncate(long length) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void force(boolean metadata) {
            throw new UnsupportedOperationException();
        }

        @Override
        public <A> void lock(
                long position, long length, boolean shared, A attachment, CompletionHandler<FileLock, ? super A> to) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<FileLock> lock(long position, long length, boolean shared) {
            throw new UnsupportedOperationException();
        }

        @Override
        public FileLock tryLock(long position, long length, boolean shared) {
            throw new UnsupportedOperationException();
        }
    }
}
