package io.leasehold.upgrade;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.leasehold.kubernetes.MockApiServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A mock API server. */
final class KubernetesStorage implements Storage {
    private final MockApiServer server = new MockApiServer();
    private final KubernetesClient client = server.client();

    @Override
    public String address() {
        return client.getMasterUrl().toString();
    }

    @Override
    public Map<String, String> dump() {
        List<HasMetadata> objects = new ArrayList<>(
                client.leases().inNamespace(StoreClient.NAMESPACE).list().getItems());
        objects.addAll(
                client.configMaps().inNamespace(StoreClient.NAMESPACE).list().getItems());
        return objects.stream()
                .collect(Collectors.toMap(
                        object -> object.getKind() + "/" + object.getMetadata().getName(),
                        client.getKubernetesSerialization()::asJson));
    }

    @Override
    public void load(Map<String, String> contents) {
        contents.values()
                .forEach(json ->
                        client.resource(json).inNamespace(StoreClient.NAMESPACE).create());
    }

    @Override
    public void close() {
        try {
            server.close();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
