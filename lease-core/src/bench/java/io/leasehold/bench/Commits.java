package io.leasehold.bench;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;

/**
 * Commits a second of a leader, in turn with plain writes of as many bytes by one thread to the same disk or server.
 *
 * <p>The baseline is {@code SET} on Redis and {@code update} on PostgreSQL. On files, it writes and syncs a new file,
 * renames it, and syncs the directory. The two alternate for nine rounds of 200 ms, after 5 seconds of warm-up. The
 * small state has 10 entries.
 */
final class Commits {
    static final int SLICES = 9;
    static final int[] THREADS = {1, 64};
    private static final Duration SLICE = Duration.ofMillis(200);
    private static final int WARM_UP_SLICES = 25;
    private static final int ENTRIES = 10;

    private interface Write {
        void write(long number) throws Exception;
    }

    private Commits() {}

    /** The first slice of each kind is there to warm up. */
    static void measure(Elections.Candidate leader, Server server, ObjLongConsumer<String> tell) throws Exception {
        for (int size : new int[] {10, 100_000}) {
            String value = text(size);
            Write commit = number -> leader.commit("entry" + number % ENTRIES, number + value);
            for (int entry = 0; entry < ENTRIES; entry++) {
                commit.write(entry);
            }
            for (int slice = 0; slice < WARM_UP_SLICES; slice++) {
                long unused = perSecond(1, commit);
            }
            byte[] bytes = text(ENTRIES * size).getBytes(StandardCharsets.UTF_8);
            Write plain = plain(server, bytes);
            for (int threads : THREADS) {
                for (int slice = 0; slice <= SLICES; slice++) {
                    tell.accept("plain", perSecond(1, plain));
                    if (server == Server.NONE) {
                        tell.accept("replaced", perSecond(1, number -> replace(Path.of(server.address()), bytes)));
                    }
                    tell.accept("commits", perSecond(threads, commit));
                }
            }
        }
    }

    private static String text(int length) {
        return new Random(1)
                .ints(length, 'a', 'z' + 1)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    private static long perSecond(int threads, Write write) throws Exception {
        ExecutorService executor = Executors.newFixedThreadPool(threads);
        AtomicLong done = new AtomicLong();
        long begun = System.nanoTime();
        List<Future<?>> all = new ArrayList<>();
        for (int thread = 0; thread < threads; thread++) {
            all.add(executor.submit(() -> {
                while (System.nanoTime() - begun < SLICE.toNanos()) {
                    write.write(done.incrementAndGet());
                }
                return null;
            }));
        }
        for (Future<?> one : all) {
            one.get();
        }
        executor.shutdown();
        return done.get() * 1_000_000_000L / (System.nanoTime() - begun);
    }

    /** The least that replaces a file atomically and durably. */
    private static void replace(Path directory, byte[] bytes) throws IOException {
        Path temporary = directory.resolve("replaced.tmp");
        try (FileChannel file = FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(bytes));
            file.force(true);
        }
        Files.move(temporary, directory.resolve("replaced"), StandardCopyOption.ATOMIC_MOVE);
        try (FileChannel entries = FileChannel.open(directory, StandardOpenOption.READ)) {
            entries.force(true);
        }
    }

    private static Write plain(Server server, byte[] bytes) throws Exception {
        switch (server) {
            case REDIS -> {
                RedisCommands<byte[], byte[]> redis = RedisClient.create(server.address())
                        .connect(ByteArrayCodec.INSTANCE)
                        .sync();
                return number -> redis.set(new byte[] {'k'}, bytes);
            }
            case POSTGRES -> {
                Connection connection = OtherElections.pool().getConnection();
                connection
                        .createStatement()
                        .execute("create table if not exists plain (id int primary key, data text);"
                                + " insert into plain values (1, '') on conflict do nothing");
                PreparedStatement update = connection.prepareStatement("update plain set data = ? where id = 1");
                String text = new String(bytes, StandardCharsets.UTF_8);
                return number -> {
                    update.setString(1, text);
                    update.executeUpdate();
                };
            }
            default -> {
                FileChannel file = FileChannel.open(
                        Path.of(server.address(), "plain"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                return number -> {
                    file.write(ByteBuffer.wrap(bytes), 0);
                    file.force(true);
                };
            }
        }
    }
}
