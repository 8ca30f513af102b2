package io.leasehold.kubernetes;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The kubeconfig names a script that prints a token. The script waits while the file with that token is missing. The
 * first request starts a refresh.
 */
@NullMarked
@Tag("servers")
class CredentialPluginTest {
    private static final String PLUGIN = """
            #!/bin/sh
            cd "$(dirname "$0")" || exit 1
            echo run >> runs
            while [ -e runs ] && [ ! -s token ]; do sleep 0.05; done
            printf '{"apiVersion":"client.authentication.k8s.io/v1","kind":"ExecCredential","status":{"token":"%s"}}' \\
                "$(cat token)"
            """;

    private static final String KUBECONFIG = """
            apiVersion: v1
            kind: Config
            current-context: a
            contexts:
            - {name: a, context: {cluster: a, user: a, namespace: test}}
            clusters:
            - {name: a, cluster: {server: "%s"}}
            users:
            - {name: a, user: {exec: {apiVersion: client.authentication.k8s.io/v1, command: "%s"}}}
            """;

    @AutoClose
    private final MockApiServer api = new MockApiServer();

    private Path directory;
    private KubernetesStores stores;
    private LeaseStore lease;

    @BeforeEach
    void connect(@TempDir Path temporary) throws IOException {
        directory = temporary;
        Path plugin = Files.writeString(directory.resolve("plugin"), PLUGIN);
        assertThat(plugin.toFile().setExecutable(true)).isTrue();
        issue("first");
        Path kubeconfig = Files.writeString(
                directory.resolve("kubeconfig"),
                KUBECONFIG.formatted(api.client().getMasterUrl(), plugin));
        try (KubernetesClient application = new KubernetesClientBuilder()
                .withConfig(Config.fromKubeconfig(kubeconfig.toFile()))
                .build()) {
            stores = KubernetesStores.of(application, MockApiServer.PATIENT);
        }
        lease = stores.lease("orders");
        Files.writeString(directory.resolve("runs"), "");
        Files.delete(directory.resolve("token"));
    }

    @AfterEach
    void close() {
        stores.close();
    }

    private void issue(String token) throws IOException {
        Files.writeString(directory.resolve("token"), token);
    }

    private int runs() throws IOException {
        return Files.readAllLines(directory.resolve("runs")).size();
    }

    /** Writes the lease, and returns the header that the server has seen. */
    private String write() throws LeaseStoreException {
        LeaseSnapshot seen = lease.read();
        assertThat(lease.replace(seen, claim("a", seen.epoch() + 1))).isEqualTo(WriteOutcome.CONFIRMED);
        api.forgetRequests();
        lease.read();
        return api.requests("GET").get(0).header("Authorization");
    }

    @Test
    void callsUseTheCurrentTokenWhileOneRunOfThePluginIsSlow() throws Exception {
        assertThat(write()).isEqualTo("Bearer first");
        await().until(() -> runs() == 1);
        assertThat(write()).isEqualTo("Bearer first");
        assertThat(runs()).isOne();

        issue("second");
        await().until(() -> write().equals("Bearer second"));
    }

    @Test
    void aRefreshThatFailsKeepsTheTokenAndIsRepeated() throws Exception {
        Path kubeconfig = directory.resolve("kubeconfig");
        String intact = Files.readString(kubeconfig);
        Files.writeString(kubeconfig, "{");
        assertThat(write()).isEqualTo("Bearer first");

        issue("second");
        Files.writeString(kubeconfig, intact);
        await().until(() -> write().equals("Bearer second"));
    }

    @Test
    void aRejectedTokenIsReplacedAtOnce() throws Exception {
        api.fault(
                request -> request.header("Authorization").equals("Bearer first"),
                MockApiServer.status(401, "expired"));
        issue("second");

        assertThat(write()).isEqualTo("Bearer second");
    }
}
