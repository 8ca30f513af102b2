package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectRulesReviewBuilder;
import io.fabric8.kubernetes.api.model.rbac.PolicyRule;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.api.model.rbac.RoleBindingBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.leasehold.kubernetes.ApiServer;
import io.leasehold.kubernetes.KubernetesStores;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Partitions on a real kube-apiserver, with the Role from docs/kubernetes.md for the member leases 0 to 7. */
@Tag("servers")
@Tag("full")
class KubernetesPartitionsTest {
    private static final String NAMESPACE = "shop";

    @Test
    void instancesComeAndGoWithARoleThatNamesTheMemberLeases(@TempDir Path directory) throws Exception {
        try (ApiServer server = new ApiServer(directory)) {
            KubernetesClient application = server.application();
            grantRole(server.admin(), application);

            try (Deployment deployment = new Deployment(() -> connect(application), 12)) {
                List<RunningInstance> instances = deployment.start(3);
                deployment.awaitBalance();

                deployment.stop(instances.get(0));
                deployment.awaitBalance();

                deployment.start(1);
                deployment.awaitBalance();
                await().untilAsserted(() -> assertThat(deployment.running())
                        .allMatch(instance -> instance.partitions().status().failure() == null));
            }
        }
    }

    private static SharedStore.Client connect(KubernetesClient client) {
        KubernetesStores stores =
                KubernetesStores.of(client, new KubernetesStores.Options(NAMESPACE, Duration.ofSeconds(10)));
        return new SharedStore.Client() {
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

    private static void grantRole(KubernetesClient admin, KubernetesClient application) throws IOException {
        admin.resource(new NamespaceBuilder()
                        .withNewMetadata()
                        .withName(NAMESPACE)
                        .endMetadata()
                        .build())
                .create();
        Role role = documentedRole(admin);
        admin.resource(role).inNamespace(NAMESPACE).create();
        admin.resource(new RoleBindingBuilder()
                        .withNewMetadata()
                        .withName("members")
                        .endMetadata()
                        .withNewRoleRef(
                                "rbac.authorization.k8s.io",
                                "Role",
                                role.getMetadata().getName())
                        .addNewSubject()
                        .withKind("User")
                        .withName("application")
                        .endSubject()
                        .build())
                .inNamespace(NAMESPACE)
                .create();
        await().until(() -> application
                .authorization()
                .v1()
                .selfSubjectRulesReview()
                .create(new SelfSubjectRulesReviewBuilder()
                        .withNewSpec(NAMESPACE)
                        .build())
                .getStatus()
                .getResourceRules()
                .stream()
                .anyMatch(rule -> rule.getResources().contains("leases")));
    }

    private static Role documentedRole(KubernetesClient admin) throws IOException {
        String page = Files.readString(Path.of("docs/kubernetes.md"));
        int start = page.indexOf("apiVersion: rbac.authorization.k8s.io/v1");
        Role role = admin.getKubernetesSerialization()
                .unmarshal(page.substring(start, page.indexOf("```", start)), Role.class);
        for (PolicyRule rule : role.getRules()) {
            rule.setResourceNames(rule.getResourceNames().stream()
                    .flatMap(name ->
                            IntStream.range(0, 8).mapToObj(number -> name.replace("orders", Deployment.member(number))))
                    .toList());
        }
        return role;
    }
}
