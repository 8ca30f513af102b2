package io.leasehold.spring.manual;

import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.bson.Document;

/** A real MongoDB replica set of one member. Its oplog keeps about 1 MB, and is truncated every second. */
final class MongoServer implements AutoCloseable {
    private final String address;
    private final Process process;

    /** Returns when it is the primary. */
    MongoServer(Path directory) throws IOException {
        Path program = Requirements.serverProgram("mongodb", "mongod");
        int port = Ports.reserve();
        address = "127.0.0.1:" + port;
        process = new ProcessBuilder(
                        program.toString(),
                        "--dbpath=" + Files.createDirectory(directory.resolve("data")),
                        "--bind_ip=127.0.0.1",
                        "--port=" + port,
                        "--nounixsocket",
                        "--replSet=rs",
                        "--oplogSize=1",
                        "--syncdelay=1",
                        "--wiredTigerCacheSizeGB=0.25")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        try (MongoClient client = MongoClients.create(
                "mongodb://" + address + "/?directConnection=true&serverSelectionTimeoutMS=120000")) {
            MongoDatabase admin = client.getDatabase("admin");
            admin.runCommand(new Document(
                    "replSetInitiate", Map.of("_id", "rs", "members", List.of(Map.of("_id", 0, "host", address)))));
            await().until(() -> admin.runCommand(new Document("hello", 1)).getBoolean("isWritablePrimary"));
        }
    }

    MongoClient connect() {
        return MongoClients.create("mongodb://" + address + "/?replicaSet=rs");
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
