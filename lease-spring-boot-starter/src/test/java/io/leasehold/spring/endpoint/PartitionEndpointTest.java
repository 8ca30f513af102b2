package io.leasehold.spring.endpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.partition.Partition;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.PartitionedApplication.Work;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.reactor.netty.NettyReactiveWebServerFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SignalType;

/** What operators see of partitions, and can do to their checkpoints, over HTTP. */
@Tag("slow")
class PartitionEndpointTest {
    private static final String WEB = "spring.main.web-application-type=servlet";
    private static final String WRITABLE = "management.endpoint.leasestate.access=unrestricted";
    private static final String QUICK = "lease.renew-interval=250ms";
    private static final String FIRST = "/leasestate/feeds/0";

    private final String database = PartitionedApplication.newDatabase();

    private PartitionedApplication working(String... properties) {
        PartitionedApplication application = PartitionedApplication.start(database, new Work(), properties);
        application.awaitHeld(2);
        application.partitions().forEach("work", partition -> partition.state().commit("last", "17"));
        return application;
    }

    private static void assertAnswer(HttpResponse<String> response, int status, String text) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        assertThat(response.body()).contains(text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"servlet", "reactive"})
    @ExtendWith(OutputCaptureExtension.class)
    void theOwnerReplacesAndRemovesTheCheckpointsOfOnePartition(String type, CapturedOutput output) throws Exception {
        try (PartitionedApplication owner = working("spring.main.web-application-type=" + type, WRITABLE)) {
            List<Partition> before = owner.partitions().held();
            assertThat(owner.get(FIRST).body()).isEqualTo("{\"last\":\"17\"}");

            String posted = "{\"file\":\"confidential\"}";
            assertAnswer(owner.send("POST", FIRST + "?pretty=true", posted), 200, posted);
            assertThat(owner.get(FIRST).body()).isEqualTo(posted);
            owner.awaitHeld(2);
            assertThat(owner.partitions().held().get(0).state().entries()).isEqualTo(Map.of("file", "confidential"));
            assertThat(before).extracting(Partition::isHeld).containsExactly(false, true);

            assertAnswer(owner.send("DELETE", FIRST, ""), 200, "{}");
            assertThat(owner.get(FIRST).body()).isEqualTo("{}");
            assertThat(owner.get("/leasestate/feeds/1").body()).isEqualTo("{\"last\":\"17\"}");
            assertThat(output).doesNotContain("confidential");
        }
    }

    /** Reports when the server has given up a request. */
    @Order(Ordered.HIGHEST_PRECEDENCE)
    static class Cancellations implements WebFilter {
        final CompletableFuture<SignalType> first = new CompletableFuture<>();

        /** Tomcat wouldn't notice the closed connection. */
        @Bean
        static NettyReactiveWebServerFactory netty() {
            return new NettyReactiveWebServerFactory();
        }

        @Override
        public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
            return chain.filter(exchange).doFinally(first::complete);
        }
    }

    @Test
    void onWebFluxAnOperationGoesOnAfterItsClientHasGivenUp() throws Exception {
        Work work = new Work();
        try (PartitionedApplication owner = PartitionedApplication.start(
                database,
                work,
                WRITABLE,
                "spring.main.web-application-type=reactive",
                "spring.main.sources=" + Cancellations.class.getName())) {
            owner.awaitHeld(2);
            CompletableFuture<Partition> stopping = new CompletableFuture<>();
            work.onEnd = partition -> {
                stopping.complete(partition);
                work.hang();
            };
            try (Socket client = new Socket(InetAddress.getLoopbackAddress(), owner.port())) {
                String request = "POST /actuator" + FIRST + "/entries HTTP/1.1\r\nHost: localhost\r\n"
                        + "Content-Type: application/json\r\nContent-Length: 12\r\n\r\n{\"last\":\"1\"}";
                client.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
                await().until(stopping::isDone);
            }
            await().untilAsserted(() -> assertThat(owner.context().getBean(Cancellations.class).first)
                    .isCompletedWithValue(SignalType.CANCEL));

            work.heal();

            await().until(() -> owner.partitions().checkpoints(0).equals(Map.of("last", "1")));
        }
    }

    @Test
    void anotherInstanceReadsTheCheckpointsAndNamesTheOwner() throws Exception {
        try (PartitionedApplication owner = working("lease.holder-id=host-1", QUICK);
                PartitionedApplication other =
                        PartitionedApplication.start(database, new Work(), WEB, WRITABLE, QUICK)) {
            other.awaitHeld(1);
            owner.awaitHeld(1);
            String path =
                    "/leasestate/feeds/" + owner.partitions().held().get(0).number();

            assertAnswer(other.send("POST", path, "{\"last\":\"1\"}"), 409, "belongs to the instance host-1");
            assertAnswer(other.send("DELETE", path, ""), 409, "belongs to the instance host-1");
            assertAnswer(other.get(path), 200, "{\"last\":\"17\"}");
        }
    }

    @ParameterizedTest
    @CsvSource({"lease.weight=1, 404, 404", "management.endpoint.leasestate.access=read-only, 200, 405"})
    void checkpointsAreNeitherReadNorWrittenUnlessThatIsAllowed(String access, int read, int write) throws Exception {
        try (PartitionedApplication owner = working(WEB, access)) {
            assertThat(owner.get(FIRST).statusCode()).isEqualTo(read);
            assertThat(owner.send("POST", FIRST, "{\"last\":\"1\"}").statusCode())
                    .isEqualTo(write);
            assertThat(owner.send("DELETE", FIRST, "").statusCode()).isEqualTo(write);
            assertThat(owner.partitions().checkpoints(0)).isEqualTo(Map.of("last", "17"));
        }
    }

    @Test
    void aWrongPathOrBodyIsRefusedWithTheReason() throws Exception {
        try (PartitionedApplication owner = working(WEB, WRITABLE)) {
            for (String number : List.of("2", "-1", "one", "99999999999")) {
                for (String method : List.of("GET", "POST", "DELETE")) {
                    assertAnswer(
                            owner.send(method, "/leasestate/feeds/" + number, "{\"last\":\"1\"}"),
                            404,
                            "no partition " + number + ". Choose a number from 0 to 1");
                }
            }
            assertAnswer(owner.get("/leasestate/orders/0"), 404, "There is no lease orders with partitions");
            assertAnswer(owner.get("/leasestate/feeds"), 404, "Add the number of one to the path");
            assertAnswer(owner.send("POST", FIRST, "{}"), 400, "To remove all, send DELETE");
            assertAnswer(owner.send("POST", FIRST, "{\"last\":\"\\ud800\"}"), 400, "no UTF-8 form");
            for (String body : List.of("", "{\"last\":null}", "{\"last\":{}}", "[1]", "{")) {
                assertThat(owner.send("POST", FIRST, body).statusCode())
                        .as(body)
                        .isEqualTo(400);
            }
            assertAnswer(owner.get(FIRST), 200, "{\"last\":\"17\"}");

            owner.partitions().close();
            assertAnswer(owner.get(FIRST), 503, "aren't started");
        }
    }

    @Test
    void theJsonShowsTheProblems() throws Exception {
        Work work = new Work();
        work.onBegin = partition -> {
            throw new IllegalStateException("The feed is closed");
        };
        try (PartitionedApplication application = PartitionedApplication.start(database, work, WEB)) {
            await().untilAsserted(() -> assertThat(application.get("/lease").body())
                    .contains("{\"kind\":\"begin_fails\",\"count\":2,\"partitions\":[0,1]", "IllegalStateException")
                    .doesNotContain("The feed is closed"));
        }
    }
}
