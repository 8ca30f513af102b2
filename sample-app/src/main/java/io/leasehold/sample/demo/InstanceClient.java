package io.leasehold.sample.demo;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** An HTTP client for the instances: reads their gauges, and injects read errors. */
final class InstanceClient {
    private final HttpClient client = HttpClient.newHttpClient();
    private final Processes processes;
    private final Duration timeout;

    InstanceClient(Processes processes, Duration timeout) {
        this.processes = processes;
        this.timeout = timeout;
    }

    boolean isLeader(String instance) throws IOException, InterruptedException {
        return gauge(instance, "lease_role") == 1;
    }

    long gauge(String instance, String name) throws IOException, InterruptedException {
        String sample = send("GET", instance, "/actuator/prometheus")
                .lines()
                .filter(line -> line.startsWith(name + "{"))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(instance + " has no gauge " + name));
        return (long) Double.parseDouble(sample.substring(sample.lastIndexOf(' ')));
    }

    /** Makes the next reads of the lease fail. Only the instances on the file store support this. */
    void failReads(String instance, long count) throws IOException, InterruptedException {
        send("PUT", instance, "/failing-reads/" + count);
    }

    private String send(String method, String instance, String path) throws IOException, InterruptedException {
        URI uri = URI.create(processes.prometheusUrl(instance)).resolve(path);
        HttpRequest request = HttpRequest.newBuilder(uri)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(timeout)
                .build();
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(uri + " answered with status " + response.statusCode());
        }
        return response.body();
    }
}
