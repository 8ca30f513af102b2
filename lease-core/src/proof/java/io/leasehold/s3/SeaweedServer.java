package io.leasehold.s3;

import static org.awaitility.Awaitility.await;

import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** A real SeaweedFS with its S3 gateway, on the loopback address. It ends with this JVM. */
public final class SeaweedServer {
    /** A bucket that exists. */
    public static final String BUCKET = "leases";

    /** The access key that may do everything. */
    public static final String ADMIN = "dummy";

    /** The access key that may read and list, but not write. */
    public static final String READER = "reader";

    /** The access key that may list {@link #BUCKET}, and read and write only below the default prefix. */
    public static final String MINIMAL = "minimal";

    /** The secret of all access keys. */
    public static final String SECRET = "dummydummy";

    private static final String IDENTITIES = """
            {"identities": [
              {"name": "dummy", "credentials": [{"accessKey": "dummy", "secretKey": "dummydummy"}],
               "actions": ["Admin", "Read", "List", "Write"]},
              {"name": "reader", "credentials": [{"accessKey": "reader", "secretKey": "dummydummy"}],
               "actions": ["Read", "List"]},
              {"name": "minimal", "credentials": [{"accessKey": "minimal", "secretKey": "dummydummy"}],
               "actions": ["Read:leases/leasehold/*", "Write:leases/leasehold/*", "List:leases"]}
            ]}""";

    private static @Nullable SeaweedServer shared;

    private final int port = Ports.reserve();
    private final S3Client client = clientBuilder(port, ADMIN).build();

    private SeaweedServer() {}

    /** The one server of this JVM. Returns when {@link #BUCKET} accepts writes, about 20 s after the start. */
    public static synchronized SeaweedServer shared() {
        if (shared == null) {
            shared = start("seaweedfs");
        }
        return shared;
    }

    /** Starts a further server, from that directory of {@code .servers}. */
    static SeaweedServer start(String installation) {
        Path program = Requirements.serverProgram(installation, "weed");
        SeaweedServer server = new SeaweedServer();
        try {
            server.start(program, Files.createTempDirectory("seaweed"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return server;
    }

    /** A client for a loopback port, such as that of a proxy, with dummy credentials and the SDK's default retries. */
    public static S3ClientBuilder clientBuilder(int port, String accessKey) {
        return S3Client.builder()
                .endpointOverride(URI.create("http://127.0.0.1:" + port))
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(accessKey, SECRET)));
    }

    /** The port of the S3 gateway. */
    public int port() {
        return port;
    }

    /** A shared client that may do everything. Don't close it. */
    public S3Client client() {
        return client;
    }

    /** New stores in {@link #BUCKET}, with the default prefix and the shared client. */
    public S3Stores stores(Duration timeout) {
        return S3Stores.of(client, new S3Stores.Options(BUCKET, S3Stores.Options.DEFAULT_PREFIX, timeout));
    }

    private void start(Path program, Path directory) throws IOException {
        Path log = directory.resolve("log");
        Process process = new ProcessBuilder(command(program, directory))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(process, directory)));
        await().atMost(Duration.ofMinutes(2))
                .failFast(() -> {
                    if (!process.isAlive()) {
                        throw new IllegalStateException("SeaweedFS has ended: " + Files.readString(log));
                    }
                })
                .ignoreExceptions()
                .untilAsserted(this::createBucket);
    }

    private List<String> command(Path program, Path directory) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                program.toString(),
                "server",
                "-dir=" + directory,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=40",
                "-volume.minFreeSpace=0",
                "-filer.localSocket=" + directory.resolve("filer.sock"),
                "-s3",
                "-s3.config=" + Files.writeString(directory.resolve("identities.json"), IDENTITIES),
                "-s3.localSocket=" + directory.resolve("s3.sock"),
                "-s3.port=" + port,
                "-s3.port.iceberg=0"));
        Stream.of("master.port", "volume.port", "filer.port")
                .forEach(name -> command.add("-" + name + "=" + Ports.reserve()));
        for (String service : List.of("master", "volume", "filer", "s3")) {
            int grpc = Ports.reserve();
            command.add("-" + service + ".port.grpc=" + grpc);
            // SeaweedFS also listens on this socket, and a killed server leaves it behind.
            new File("/tmp/seaweedfs-" + service + "-grpc-" + grpc + ".sock").deleteOnExit();
        }
        return command;
    }

    /** The first write allocates a volume. The master then warms up for 15 s, and the second write waits for that. */
    private void createBucket() {
        if (client.listBuckets().buckets().isEmpty()) {
            client.createBucket(request -> request.bucket(BUCKET));
        }
        for (String key : List.of("started", "ready")) {
            client.putObject(request -> request.bucket(BUCKET).key(key), RequestBody.fromString(key));
        }
    }

    private static void stop(Process process, Path directory) {
        process.destroyForcibly().onExit().join();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
