package io.leasehold.kubernetes;

import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;

/** A real kube-apiserver with RBAC, and its etcd, on the loopback address. There are no controllers and no kubelet. */
public final class ApiServer implements AutoCloseable {
    /** The application's user. It has no permissions until a test binds a Role to it. */
    static final String USER = "application";

    private static final File LOG = new File("target", "kube-apiserver.log");

    private final Path directory;
    private final int port = Ports.reserve();
    private final List<Process> processes = new CopyOnWriteArrayList<>();
    private final KubernetesClient admin;
    private final KubernetesClient application;

    /** Returns when the server is ready. */
    public ApiServer(Path directory) throws IOException, GeneralSecurityException {
        this.directory = directory;
        String adminToken = UUID.randomUUID().toString();
        String userToken = UUID.randomUUID().toString();
        Files.writeString(
                directory.resolve("tokens"),
                adminToken + ",admin,1,system:masters\n" + userToken + "," + USER + ",2\n");
        Files.writeString(directory.resolve("signing.key"), newPrivateKey());
        Files.deleteIfExists(LOG.toPath());
        Runtime.getRuntime().addShutdownHook(new Thread(this::kill));
        startApiServer(startEtcd());
        // The server writes its key after its certificate.
        awaitServer(() -> Files.exists(directory.resolve("apiserver.key")));
        admin = connect(adminToken);
        application = connect(userToken);
        awaitServer(() -> "ok".equals(admin.raw("/readyz")));
    }

    public KubernetesClient admin() {
        return admin;
    }

    public KubernetesClient application() {
        return application;
    }

    private String startEtcd() throws IOException {
        String clients = "http://127.0.0.1:" + Ports.reserve();
        String peers = "http://127.0.0.1:" + Ports.reserve();
        start(
                "etcd",
                "--data-dir=etcd",
                "--unsafe-no-fsync",
                "--listen-client-urls=" + clients,
                "--advertise-client-urls=" + clients,
                "--listen-peer-urls=" + peers,
                "--initial-advertise-peer-urls=" + peers,
                "--initial-cluster=default=" + peers);
        return clients;
    }

    private void startApiServer(String etcd) throws IOException {
        start(
                "kube-apiserver",
                "--etcd-servers=" + etcd,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none",
                "--secure-port=" + port,
                "--cert-dir=.",
                "--token-auth-file=tokens",
                "--authorization-mode=RBAC",
                "--service-account-issuer=https://127.0.0.1:" + port,
                "--service-account-key-file=signing.key",
                "--service-account-signing-key-file=signing.key",
                "--service-cluster-ip-range=10.0.0.0/24");
    }

    private void start(String program, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(options));
        command.add(0, Requirements.serverProgram("kubernetes", program).toString());
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(LOG));
        builder.environment().clear();
        processes.add(builder.start());
    }

    private void awaitServer(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptions()
                .failFast(
                        "The server exited; see " + LOG,
                        () -> !processes.stream().allMatch(Process::isAlive))
                .until(condition);
    }

    /** Starts from an empty configuration, so that a test can never reach the developer's own cluster. */
    private KubernetesClient connect(String token) {
        Config config = new ConfigBuilder(Config.empty())
                .withAutoConfigure(false)
                .withMasterUrl("https://127.0.0.1:" + port)
                .withCaCertFile(directory.resolve("apiserver.crt").toString())
                .withOauthToken(token)
                .withRequestRetryBackoffLimit(0)
                .withRequestTimeout(60_000)
                .build();
        return new KubernetesClientBuilder().withConfig(config).build();
    }

    private static String newPrivateKey() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        byte[] key = generator.generateKeyPair().getPrivate().getEncoded();
        return "-----BEGIN PRIVATE KEY-----\n" + Base64.getMimeEncoder().encodeToString(key)
                + "\n-----END PRIVATE KEY-----\n";
    }

    private void kill() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Override
    public void close() {
        application.close();
        admin.close();
        kill();
    }
}
