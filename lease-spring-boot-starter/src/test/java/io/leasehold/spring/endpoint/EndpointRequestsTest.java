package io.leasehold.spring.endpoint;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.PartitionedApplication.Work;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Only the path selects a lease and a partition, and a body is checked before the actuator reads it. */
@ParameterizedClass
@CsvSource({
    "servlet, server.port=0",
    "servlet, management.server.port=0",
    "reactive, server.port=0",
    "reactive, management.server.port=0"
})
@Tag("slow")
class EndpointRequestsTest {
    /** That of H2. */
    private static final int STORE_LIMIT = 16 * 1024 * 1024;

    private static final Map<String, String> BEFORE = Map.of("last", "17");
    private static final List<String> IMPORTS = List.of("/leasestate/orders", "/leasestate/feeds/0");

    @SuppressWarnings("NullAway.Init")
    private static PartitionedApplication application;

    private final String type;

    @SuppressWarnings("UnusedVariable")
    EndpointRequestsTest(String type, String port) {
        this.type = type;
    }

    @BeforeParameterizedClassInvocation
    static void start(String type, String port) {
        application = PartitionedApplication.start(
                PartitionedApplication.newDatabase(),
                new Work(),
                "spring.main.web-application-type=" + type,
                port,
                "lease.leases.orders.ttl=1h",
                "lease.leases.invoices.ttl=1h",
                "lease.leases.resting.ttl=1h",
                "spring.main.sources=" + Working.class.getName(),
                "management.endpoint.lease.access=unrestricted",
                "management.endpoint.leasestate.access=unrestricted");
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Working {
        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler(Instant.parse("2020-06-01T01:00:00Z"));
        }

        @Bean("shop/changes;eu")
        @LeaderOnly("invoices")
        FakeStream changes() {
            return new FakeStream();
        }

        @Bean
        Reports reports() {
            return new Reports();
        }
    }

    static class Reports {
        @LeaderOnly("invoices")
        @Scheduled(cron = "0 0 2 * * *")
        @Scheduled(cron = "0 0 3 * * *")
        public void send() {}
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        application.close();
    }

    @BeforeEach
    void reset() {
        for (String name : List.of("orders", "invoices")) {
            await().until(lease(name)::isHeld);
            lease(name).state().commit(BEFORE);
        }
        application.awaitHeld(2);
        application.partitions().forEach("work", partition -> partition.state().commit(BEFORE));
    }

    private static LeaderLease lease(String name) {
        return application.context().getBean("leasehold." + name + ".leaderLease", LeaderLease.class);
    }

    @Test
    void anEntryWithTheNameOfASelectorIsAnEntry() throws Exception {
        String json = """
                {"_nameOfTheLease":"\u00e4","nameOfTheLease":"invoices","numberOfThePartition":"1"}""";
        long epoch = lease("invoices").requireEpoch();

        for (String path : IMPORTS) {
            assertAnswer(send("POST", path + "?nameOfTheLease=invoices", json), 200, json);
            assertAnswer(send("GET", path + "?nameOfTheLease=invoices&numberOfThePartition=1", ""), 200, json);
        }

        assertThat(lease("invoices").requireEpoch()).isEqualTo(epoch);
        assertThat(lease("invoices").state().entries()).isEqualTo(BEFORE);
        assertThat(application.partitions().checkpoints(1)).isEqualTo(BEFORE);
    }

    @Test
    void neitherTheBodyNorTheQueryChoosesTheLeaseThatStepsDown() throws Exception {
        assertAnswer(send("POST", "/lease/other", "{\"name\":\"invoices\",\"rest\":\"0s\"}"), 404, "no lease other");
        assertAnswer(send("POST", "/lease/other?name=invoices&rest=0s", "{}"), 404, "no lease other");
        assertAnswer(send("POST", "/lease/..", "{\"name\":\"invoices\",\"rest\":\"0s\"}"), 404, "");

        assertAnswer(send("POST", "/lease/orders?rest=0s", "{\"name\":\"other\"}"), 400, "Unknown field 'name'");
        assertAnswer(send("POST", "/lease/orders?rest=0s&name=other", "{}"), 200, "takes part again");
    }

    @Test
    void aMistakenRequestChangesNothing() throws Exception {
        Lease term = lease("orders").current().orElseThrow();
        for (String row : """
        lease/orders | {"Rest":"2h"} | 400 | Unknown field 'Rest'
        lease/orders | {"pause":null} | 400 | Unknown field 'pause'
        lease/orders | {"epoch":1} | 400 | Unknown field 'epoch'
        lease/orders/* | {} | 400 | run, pause, resume
        lease/orders/* | {"action":"pause","time":"2h"} | 400 | Unknown field 'time'
        lease/orders/* | {"action":"pause","name":"x"} | 400 | with /-
        lease/orders/x | {"action":"pause","target":"*"} | 400 | Unknown field 'target'
        lease/orders/x | {"action":"run","time":"now"} | 400 | isn't a time
        lease/orders/x | {"action":"step-down","epoch":1} | 400 | /leader
        lease/orders/leader | {"action":"step-down","epoch":""} | 400 | as a number
        lease/orders/leader | {"action":"step-down","epoch":999} | 400 | hasn't begun
        lease/orders/leader | {"action":"step-down","epoch":1,"wait":"-1s"} | 400 | Invalid wait
        lease/orders/leader | {"action":"step-down","epoch":1,"wait":"soon"} | 400 | valid duration
        lease/feeds/* | {"action":"pause"} | 400 | has partitions
        lease/other/* | {"action":"pause"} | 404 | invoices, orders
        leasestate/other/entries | {"last":"1"} | 404 | invoices, orders
        leasestate/orders/entries | {} | 400 | No checkpoint
        leasestate/orders/entries | {"@leasehold/pause/*":""} | 400 | reserved
        leasestate/orders/entries?epoch= | {"last":"1"} | 400 | as a number
        leasestate/orders/entries?epoch=999 | {"last":"1"} | 412 | not 999
        leasestate/orders/entries?expected= | {"last":"1"} | 412 | expected
        leasestate/orders/entries?expect=16 | {"last":"1"} | 400 | Unknown condition
        leasestate/orders/entries?expected=17 | {"last":"1","a":"1"} | 400 | exactly one
        leasestate/orders?expected=17 | {"last":"1"} | 400 | add /entries
        leasestate/feeds/0?expected=17 | {"last":"1"} | 400 | add /entries
        leasestate/feeds/0/entries?epoch=1 | {"last":"1"} | 400 | only the condition
        leasestate/feeds/0/entry | {"last":"1"} | 404 | /entries
        """.lines().toList()) {
            String[] cells = row.split(" [|] ", -1);
            assertAnswer(send("POST", "/" + cells[0], cells[1]), Integer.parseInt(cells[2]), cells[3]);
        }
        assertThat(term.isSurrendering()).isFalse();
        assertThat(application.partitions().checkpoints(0)).containsAllEntriesOf(BEFORE);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void onlyTheNamedCheckpointIsSetAndAnImportLogsTheRemovedKeys(CapturedOutput output) throws Exception {
        for (String path : IMPORTS) {
            assertAnswer(send("POST", path, "{\"epoch\":\"a+b\",\"other\":\"1\"}"), 200, "other");
            String skip = path + "/entries?expected=a%2Bb";
            assertAnswer(send("POST", skip, "{\"epoch\":\"confidential\"}"), 200, "{\"epoch\":\"a+b\"}");
            assertAnswer(postToLeader(skip, "{\"epoch\":\"again\"}"), 412, "Nothing was set");
            assertAnswer(send("GET", path, ""), 200, "{\"epoch\":\"confidential\",\"other\":\"1\"}");
        }
        assertThat(output)
                .contains("has set the checkpoints [epoch]")
                .containsPattern("orders: .* removed the checkpoints .*last")
                .containsPattern("partition 0.* removed the checkpoints .*last")
                .doesNotContain("confidential");
    }

    @Test
    void workOfAnyNameIsPausedRunAndResumed() throws Exception {
        String job = "/lease/invoices/reports.send%232";
        String run = "{\"action\":\"run\",\"time\":\"2020-06-01T01:00:00Z\"}";
        assertAnswer(postToLeader(job, "{\"action\":\"pause\"}"), 200, "reports.send#2 is paused");
        assertAnswer(postToLeader(job, run), 202, "reports.send#2 runs for");
        application.context().getBean(ManualScheduler.class).runDue();
        assertAnswer(postToLeader(job, run), 200, "already completed");
        // No run has happened for this earlier time, so the answer must not claim one.
        assertAnswer(postToLeader(job, run.replace("2020", "2019")), 200, "2019-06-01T01:00:00Z or a later time");
        assertThat(postToLeader("/lease/invoices/-", "{\"action\":\"pause\",\"name\":\"shop/changes;eu\"}")
                        .body())
                .contains("is paused");
        assertAnswer(postToLeader(job, "{\"action\":\"resume\"}"), 200, "Still paused: [shop/changes;eu]");
        assertAnswer(postToLeader("/lease/invoices/reports", run), 404, "reports.send#2");
        assertThat(begin("POST", job, "Content-Length: 20000", "")).contains(" 413");
    }

    @Test
    void aStandbyRefusesAndClosesTheConnection() throws Exception {
        lease("resting").rest(Duration.ofDays(1));
        await().until(() -> !lease("resting").isHeld());
        for (String path : List.of("/lease/resting/*", "/lease/resting/leader", "/leasestate/resting/entries")) {
            assertThat(begin("POST", path, "Content-Length: 2", "{}", "doesn't lead"))
                    .contains(" 409")
                    .containsIgnoringCase("Connection: close");
        }
        assertAnswer(send("POST", "/lease/resting", "{}"), 200, "didn't lead");
    }

    private static HttpResponse<String> postToLeader(String path, String json) {
        return await().pollDelay(Duration.ZERO)
                .until(() -> send("POST", path, json), answer -> answer.statusCode() != 409);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void brokenJsonIsRefusedWithItsCauseAndIsNotLogged(CapturedOutput output) throws Exception {
        long epoch = lease("orders").requireEpoch();

        for (String path : List.of("/lease/orders", "/leasestate/orders", "/leasestate/feeds/0")) {
            assertAnswer(send("POST", path, "{\"last\":\"1\",\n}"), 400, "line 2, column 1", "trailing comma");
            assertAnswer(send("POST", path, "{\"last\":confidential}"), 400, "isn't valid JSON");
            assertAnswer(send("POST", path, "{\"last\":\"1\""), 400, "end-of-input");
            assertAnswer(send("POST", path, "{} {}"), 400, "has more content after");
            assertAnswer(send("POST", path, "[\"confidential\"]"), 400, "isn't a JSON object");
            assertAnswer(send("POST", path, "{\"last\":[1]}"), 400, "'last' is an array");
            assertAnswer(send("POST", path, "{\"last\":{}}"), 400, "'last' is an object");
        }
        for (String path : IMPORTS) {
            assertAnswer(send("POST", path, "{\"last\":null}"), 400, "'last' is null");
        }

        assertThat(lease("orders").requireEpoch()).isEqualTo(epoch);
        assertThat(output).doesNotContain("confidential");
    }

    @Test
    void numbersAndBooleansBecomeStrings() throws Exception {
        assertAnswer(
                send("POST", "/leasestate/feeds/0", "{\"a\":1.50,\"b\":true,\"nameOfTheLease\":7}"),
                200,
                "{\"a\":\"1.50\",\"b\":\"true\",\"nameOfTheLease\":\"7\"}");
    }

    /** The requests never end, so the answer shows that the server didn't wait for the whole body. */
    @Test
    void aBodyPastTheLimitIsRefusedBeforeItsEnd() throws Exception {
        for (String path : List.of("/lease/orders", "/leasestate/orders", "/leasestate/feeds/0")) {
            int size = path.equals("/lease/orders") ? 100_000 : STORE_LIMIT + 1;
            assertThat(begin("POST", path, "Content-Length: " + size, "")).contains(" 413");
            String chunk = Integer.toHexString(size) + "\r\n" + " ".repeat(size) + "\r\n";
            assertThat(begin("POST", path, "Transfer-Encoding: chunked", chunk)).contains(" 413");
        }
        assertThat(begin("POST", "/lease/orders", "Content-Length: 20000", "", "more than 16384 bytes"))
                .contains(" 413");
        assertThat(lease("orders").state().entries()).containsAllEntriesOf(BEFORE);
    }

    @Test
    void theHeapLimitsABodyEvenIfNoStoreDoes() throws Exception {
        long size = Runtime.getRuntime().maxMemory() / 16 + 1;

        assertThat(begin("POST", "/leasestate/other", "Content-Length: " + size, ""))
                .contains(" 413");
    }

    @Test
    void onlyThePostsBodyIsRead() throws Exception {
        for (String path : List.of("/lease", "/leasestate", "/leasestate/orders")) {
            assertThat(begin("GET", path, "Content-Length: 300000000", "{\"a\":\""))
                    .contains(" 200");
        }
        assertThat(begin("DELETE", "/leasestate/feeds/0", "Content-Length: 300000000", "{\"a\":\""))
                .contains(" 200");
    }

    @Test
    void theLimitOfWebFluxIsNamed() throws Exception {
        HttpResponse<String> response = send("POST", "/leasestate/feeds/0", "{\"a\":\"" + "x".repeat(300_000) + "\"}");

        if (type.equals("reactive")) {
            assertAnswer(response, 413, "spring.http.codecs.max-in-memory-size");
        } else {
            assertThat(response.statusCode()).isEqualTo(200);
        }
    }

    private static void assertAnswer(HttpResponse<String> response, int status, String... texts) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        assertThat(response.body()).contains(texts);
    }

    private static int port() {
        return application.context().getEnvironment().getRequiredProperty("local.management.port", Integer.class);
    }

    private static HttpResponse<String> send(String method, String path, String json) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://localhost:" + port() + "/actuator" + path))
                .header("Content-Type", "application/json")
                .method(method, BodyPublishers.ofString(json))
                .build();
        // A server may close a connection after it has refused a body, so none is used again.
        return HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
    }

    /** Sends the beginning of a request, and returns the status line of the answer. */
    private static String begin(String method, String path, String header, String body) throws IOException {
        return begin(method, path, header, body, "\r\n");
    }

    /** Returns the answer up to the given text, which it has to contain. */
    private static String begin(String method, String path, String header, String body, String end) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port())) {
            socket.setSoTimeout(60_000);
            String request = method + " /actuator" + path + " HTTP/1.1\r\nHost: localhost\r\n"
                    + "Content-Type: application/json\r\n" + header + "\r\n\r\n" + body;
            socket.getOutputStream().write(request.getBytes(UTF_8));
            StringBuilder answer = new StringBuilder();
            while (answer.indexOf(end) < 0) {
                int next = socket.getInputStream().read();
                assertThat(next).as("The byte after %s", answer).isNotNegative();
                answer.append((char) next);
            }
            return answer.toString();
        }
    }
}
