package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.file.FileStores;
import io.leasehold.redis.RedisServer;
import io.leasehold.redis.RedisStores;
import io.lettuce.core.RedisURI;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.UUID;
import java.util.stream.Stream;

/** An empty real store for one {@link Deployment}. */
interface SharedStore {
    Duration TIMEOUT = Duration.ofSeconds(60);

    /** The connections of one instance. */
    interface Client {
        Partitions.Stores open(String name);

        default void close() {}
    }

    /** A store in which a test deletes by hand, as an operator would. */
    interface Editable extends SharedStore {
        void deleteLease(String name) throws Exception;

        void deleteState(String name) throws Exception;
    }

    Client connect();

    record InFiles(Path root) implements Editable {
        static InFiles create(Path root) throws IOException {
            Files.createDirectory(root.resolve("leases"));
            Files.createDirectory(root.resolve("states"));
            return new InFiles(root);
        }

        @Override
        public Client connect() {
            return name -> new Partitions.Stores(
                    FileStores.lease(root.resolve("leases").resolve(name), name, FileStores.Options.DEFAULTS),
                    FileStores.state(root.resolve("states").resolve(name), name, FileStores.Options.DEFAULTS));
        }

        @Override
        public void deleteLease(String name) throws IOException {
            delete(root.resolve("leases").resolve(name));
        }

        @Override
        public void deleteState(String name) throws IOException {
            delete(root.resolve("states").resolve(name));
        }

        /** Moves the directory away first, because a running instance may write its marker again. */
        private void delete(Path directory) throws IOException {
            Path moved = Files.move(directory, root.resolve("deleted"));
            try (Stream<Path> files = Files.walk(moved)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    record InRedis(RedisServer server, String prefix) implements Editable {
        InRedis() {
            this(RedisServer.shared(), UUID.randomUUID() + ":");
        }

        @Override
        public Client connect() {
            RedisStores stores = RedisStores.to(
                    RedisURI.create("127.0.0.1", server.port()), new RedisStores.Options(prefix, TIMEOUT));
            return new Client() {
                @Override
                public Partitions.Stores open(String name) {
                    return new Partitions.Stores(stores.lease(name), stores.state(name));
                }

                @Override
                public void close() {
                    stores.close();
                }
            };
        }

        @Override
        public void deleteLease(String name) {
            delete(name, "lease");
        }

        @Override
        public void deleteState(String name) {
            delete(name, "state");
        }

        private void delete(String name, String kind) {
            assertThat(server.command("DEL", prefix + "{" + name + "}:" + kind)).startsWith(":1");
        }
    }
}
