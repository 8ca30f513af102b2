package io.leasehold.kubernetes;

import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectRulesReviewBuilder;
import io.fabric8.kubernetes.api.model.authorization.v1.SubjectRulesReviewStatus;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.api.model.rbac.RoleBindingBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.NamespacedKubernetesClient;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.ConditionalLeaseStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;

/** One test's namespace on a real API server. The application has the Role from docs/kubernetes.md in it. */
final class TestNamespace implements AutoCloseable {
    private final String name = "shop-" + UUID.randomUUID();
    private final ApiServer server;
    private final KubernetesClient admin;
    private final KubernetesStores stores;

    TestNamespace(ApiServer server) throws IOException {
        this.server = server;
        admin = server.admin().adapt(NamespacedKubernetesClient.class).inNamespace(name);
        admin.resource(new NamespaceBuilder()
                        .withNewMetadata()
                        .withName(name)
                        .endMetadata()
                        .build())
                .create();
        SubjectRulesReviewStatus before = rules();
        String page = Files.readString(Path.of("docs/kubernetes.md"));
        int start = page.indexOf("apiVersion: rbac.authorization.k8s.io/v1");
        Role role = admin.getKubernetesSerialization()
                .unmarshal(page.substring(start, page.indexOf("```", start)), Role.class);
        role.getMetadata().setNamespace(name);
        admin.resource(role).create();
        bind(role.getMetadata().getName());
        await().until(() ->
                rules().getResourceRules().size() > before.getResourceRules().size());
        stores = KubernetesStores.of(server.application(), new KubernetesStores.Options(name, Duration.ofSeconds(10)));
    }

    KubernetesClient admin() {
        return admin;
    }

    KubernetesStores stores() {
        return stores;
    }

    ConditionalLeaseStore lease() {
        return stores.lease("orders");
    }

    ConditionalStateStore state() {
        return stores.state("orders");
    }

    /** Removes a verb from the Role, and waits until that takes effect. */
    void revoke(String verb) {
        admin.rbac().roles().withName("orders-lease").edit(role -> {
            role.getRules().forEach(rule -> rule.getVerbs().remove(verb));
            role.getRules().removeIf(rule -> rule.getVerbs().isEmpty());
            return role;
        });
        await().until(() -> rules().getResourceRules().stream()
                .noneMatch(rule -> rule.getResources().contains("leases")
                        && rule.getVerbs().contains(verb)));
    }

    private void bind(String role) {
        admin.resource(new RoleBindingBuilder()
                        .withNewMetadata()
                        .withName(role)
                        .endMetadata()
                        .withNewRoleRef("rbac.authorization.k8s.io", "Role", role)
                        .addNewSubject()
                        .withKind("User")
                        .withName(ApiServer.USER)
                        .endSubject()
                        .build())
                .create();
    }

    private SubjectRulesReviewStatus rules() {
        return server.application()
                .authorization()
                .v1()
                .selfSubjectRulesReview()
                .create(new SelfSubjectRulesReviewBuilder().withNewSpec(name).build())
                .getStatus();
    }

    @Override
    public void close() {
        stores.close();
    }
}
