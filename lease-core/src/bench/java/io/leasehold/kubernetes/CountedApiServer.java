package io.leasehold.kubernetes;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;

/** The real API server of the long tests, and the number of requests that the application has sent to it. */
public final class CountedApiServer implements AutoCloseable {
    /** The rules of docs/kubernetes.md. */
    private static final String NAMESPACE = """
            apiVersion: v1
            kind: Namespace
            metadata: {name: NAME}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: {name: leases, namespace: NAME}
            rules:
              - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
              - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: LEASES, verbs: [get, update, list, watch]}
              - {apiGroups: [""], resources: [configmaps], verbs: [create]}
              - {apiGroups: [""], resources: [configmaps], resourceNames: STATES, verbs: [get, update]}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: {name: leases, namespace: NAME}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: leases}
            subjects: [{kind: User, name: USER}]
            """;

    /** Includes forbidden requests. The administrator and the server itself belong to other flow schemas. */
    private static final String METRIC =
            "apiserver_flowcontrol_dispatched_requests_total{flow_schema=\"global-default\"";

    private final ApiServer server;

    /** Throws a {@link org.opentest4j.TestAbortedException} if the server isn't installed. */
    public CountedApiServer(Path directory) throws IOException, GeneralSecurityException {
        server = new ApiServer(directory);
    }

    /** Creates a namespace whose Role allows the given leases, or all leases if the list is empty. */
    public void createNamespace(String name, List<String> leases) {
        List<String> states = leases.stream().map(lease -> lease + "-state").toList();
        String objects = NAMESPACE
                .replace("NAME", name)
                .replace("LEASES", leases.toString())
                .replace("STATES", states.toString())
                .replace("USER", ApiServer.USER);
        for (String object : objects.split("---\n", -1)) {
            server.admin().resource(object).create();
        }
    }

    public KubernetesStores connect(String namespace) {
        return KubernetesStores.of(
                server.application(),
                new KubernetesStores.Options(namespace, KubernetesStores.Options.DEFAULTS.timeout()));
    }

    public long requests() {
        return server.admin()
                .raw("/metrics")
                .lines()
                .filter(line -> line.startsWith(METRIC))
                .mapToLong(line -> Math.round(Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1))))
                .findFirst()
                .orElseThrow();
    }

    @Override
    public void close() {
        server.close();
    }
}
