package io.leasehold.sample.demo;

import io.leasehold.sample.demo.Database.Leader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Makes the leader's reads fail on the file store, and checks the meters and the files. Used by one thread. */
final class FailingReadsAct {
    private static final String UNVERIFIED = "lease_renew_unverified";
    private static final String ROLE = "lease_role";

    /** The read before a renewal, and the verify read. */
    private static final int READS_OF_ONE_RENEWAL = 2;

    /** On a busy machine, a pause can end a term with the demo's short ttl. */
    private static final int ATTEMPTS = 3;

    private final HttpClient client = HttpClient.newHttpClient();
    private final Processes processes;
    private final Poller poller;
    private final Terminal terminal;
    private final Duration ttl;
    private boolean good = true;

    FailingReadsAct(Processes processes, Poller poller, Terminal terminal, Duration ttl) {
        this.processes = processes;
        this.poller = poller;
        this.terminal = terminal;
        this.ttl = ttl;
    }

    /** Returns whether all checks passed. */
    boolean play() throws Exception {
        terminal.heading("Act 5: F and G keep a lease in files, and the leader's reads fail");
        processes.startOnFiles();
        for (String instance : Processes.ON_FILES) {
            poller.until(instance + " joined the election", () -> processes.isUp(instance) && isInElection(instance));
            failReads(instance, 0);
            terminal.line(instance + " for Prometheus: " + processes.prometheusUrl(instance));
        }
        failBriefly(1);
        failPastTheTtl();
        for (String instance : Processes.ON_FILES) {
            processes.close(instance, poller.timeout());
        }
        return good;
    }

    private void failBriefly(int attempt) throws Exception {
        Leader leader = awaitLeader();
        String instance = leader.replica();
        long before = scrape(instance, UNVERIFIED);
        terminal.line(leader + ": leads, and its next two reads fail");
        failReads(instance, READS_OF_ONE_RENEWAL);
        poller.until(
                "a renewal was counted as unverified, and the next one was confirmed",
                () -> !leads(leader)
                        || (scrape(instance, UNVERIFIED) > before && scrape(instance, UNVERIFIED + "_streak") == 0));
        boolean leads = leads(leader);
        if (!leads && attempt < ATTEMPTS) {
            terminal.line(leader + ": lost the lease; repeating the step in case the machine was too busy");
            failBriefly(attempt + 1);
            return;
        }
        long after = scrape(instance, UNVERIFIED);
        check(
                leads && after > before,
                leader + ": still leads; " + UNVERIFIED + " rose from " + before + " to " + after);
    }

    private void failPastTheTtl() throws Exception {
        Leader old = awaitLeader();
        String instance = old.replica();
        terminal.line(old + ": its reads fail for longer than the ttl");
        failReads(instance, Long.MAX_VALUE);
        long ttlEndsNs = System.nanoTime() + ttl.toNanos();
        poller.until(
                "the other instance claimed the lease",
                () -> !newestClaim().replica().equals(instance));
        Leader successor = awaitLeader();
        check(
                scrape(instance, ROLE) == 0,
                old + ": has stepped down; " + UNVERIFIED + " is " + scrape(instance, UNVERIFIED));
        terminal.line(successor + ": leads");

        poller.until("the ttl had passed", () -> System.nanoTime() - ttlEndsNs > 0);
        // Leaves the old leader time for a write. Any other claim ends the wait, and is checked below.
        poller.until(
                "the successor renewed twice",
                () -> !newestClaim().equals(successor)
                        || record(successor.epoch()).path("sequence").asLong() >= 2);
        check(
                claim(successor.epoch()).equals(successor)
                        && !newestClaim().replica().equals(instance),
                "the claim on disk is still that of " + successor);

        failReads(instance, 0);
        poller.until(instance + " rejoined the election", () -> isInElection(instance));
        terminal.line(instance + " is alive, reads again, and is back in the election");
    }

    private void check(boolean passed, String statement) {
        terminal.line(statement + (passed ? ": ok" : ": FAILED"));
        good &= passed;
    }

    private Leader awaitLeader() throws Exception {
        poller.until("one instance led", () -> newestEpoch() > 0 && leads(newestClaim()));
        return newestClaim();
    }

    private boolean leads(Leader leader) throws IOException, InterruptedException {
        return scrape(leader.replica(), ROLE) == 1 && newestClaim().equals(leader);
    }

    private boolean isInElection(String instance) throws IOException, InterruptedException {
        return scrape(instance, "lease_standby") == 1 || scrape(instance, ROLE) == 1;
    }

    private Leader newestClaim() throws IOException {
        return claim(newestEpoch());
    }

    private long newestEpoch() throws IOException {
        try (Stream<Path> files = Files.list(processes.leaseDirectory())) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.startsWith("term-"))
                    .mapToLong(name -> Long.parseLong(name.replaceAll("\\D", "")))
                    .max()
                    .orElse(0);
        }
    }

    private Leader claim(long epoch) {
        JsonNode record = record(epoch);
        return new Leader(
                record.path("holder").asString().split("-", 2)[0],
                record.path("epoch").asLong());
    }

    private JsonNode record(long epoch) {
        return JsonMapper.shared().readTree(processes.leaseDirectory().resolve("term-" + epoch + ".json"));
    }

    private void failReads(String instance, long count) throws IOException, InterruptedException {
        send("PUT", instance, "/failing-reads/" + count);
    }

    private long scrape(String instance, String gauge) throws IOException, InterruptedException {
        String sample = send("GET", instance, "/actuator/prometheus")
                .lines()
                .filter(line -> line.startsWith(gauge + "{"))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(instance + " has no gauge " + gauge));
        return (long) Double.parseDouble(sample.substring(sample.lastIndexOf(' ')));
    }

    private String send(String method, String instance, String path) throws IOException, InterruptedException {
        URI uri = URI.create(processes.prometheusUrl(instance)).resolve(path);
        HttpRequest request = HttpRequest.newBuilder(uri)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(poller.timeout())
                .build();
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(uri + " answered with status " + response.statusCode());
        }
        return response.body();
    }
}
