package io.leasehold.spring.support;

import io.leasehold.faults.FaultProxy;
import io.leasehold.faults.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.server.common.MetadataVersion;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/** A Kafka node in this process, which is broker and controller in one and keeps its port and its files over a stop. */
public final class KafkaNode {
    private final int port = Ports.reserve();
    private final int controllerPort = Ports.reserve();
    private final int partitions;
    private final StringBuilder listeners = new StringBuilder("PLAINTEXT://" + address());
    private final StringBuilder advertised = new StringBuilder(listeners);
    private final StringBuilder protocols = new StringBuilder("PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
    private @Nullable Path directory;
    private @Nullable KafkaRaftServer server;

    public KafkaNode() {
        this(1);
    }

    /** With so many partitions in each topic that it creates. */
    public KafkaNode(int partitions) {
        this.partitions = partitions;
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    /** Adds a listener that advertises a proxy, so that its clients never bypass that. Call it before the start. */
    public FaultProxy newRoute() throws IOException {
        int target = Ports.reserve();
        FaultProxy proxy = new FaultProxy(target);
        String name = ",ROUTE" + target;
        listeners.append(name + "://127.0.0.1:" + target);
        advertised.append(name + "://127.0.0.1:" + proxy.port());
        protocols.append(name + ":PLAINTEXT");
        return proxy;
    }

    public void start() throws Exception {
        if (directory == null) {
            directory = Files.createTempDirectory("kafka");
            format(directory);
        }
        server = new KafkaRaftServer(new KafkaConfig(configuration(directory), false), Time.SYSTEM);
        server.startup();
    }

    public void stop() {
        if (server != null) {
            server.shutdown();
            server.awaitShutdown();
            server = null;
        }
    }

    /** Stops it for good and deletes its files. */
    public void close() throws IOException {
        stop();
        FileSystemUtils.deleteRecursively(directory);
        directory = null;
    }

    private Map<String, String> configuration(Path home) {
        return Map.ofEntries(
                Map.entry("node.id", "1"),
                Map.entry("process.roles", "broker,controller"),
                Map.entry("listeners", listeners + ",CONTROLLER://127.0.0.1:" + controllerPort),
                Map.entry("advertised.listeners", advertised.toString()),
                Map.entry("listener.security.protocol.map", protocols.toString()),
                Map.entry("controller.listener.names", "CONTROLLER"),
                Map.entry("controller.quorum.voters", "1@127.0.0.1:" + controllerPort),
                Map.entry("num.partitions", Integer.toString(partitions)),
                Map.entry("log.dirs", home.toString()),
                Map.entry("offsets.topic.replication.factor", "1"),
                Map.entry("offsets.topic.num.partitions", "1"),
                Map.entry("transaction.state.log.replication.factor", "1"),
                Map.entry("transaction.state.log.min.isr", "1"),
                Map.entry("transaction.state.log.num.partitions", "1"),
                Map.entry("group.initial.rebalance.delay.ms", "0"),
                Map.entry("log.cleaner.dedupe.buffer.size", "2097152"),
                // A node that starts again is kept waiting until its former self has been forgotten.
                Map.entry("broker.heartbeat.interval.ms", "300"),
                Map.entry("broker.session.timeout.ms", "1500"));
    }

    private static void format(Path home) throws Exception {
        new Formatter()
                .setPrintStream(new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8))
                .setNodeId(1)
                .setClusterId(Uuid.randomUuid().toString())
                .setReleaseVersion(MetadataVersion.latestProduction())
                .setControllerListenerName("CONTROLLER")
                .setMetadataLogDirectory(home.toString())
                .addDirectory(home.toString())
                .run();
    }
}
