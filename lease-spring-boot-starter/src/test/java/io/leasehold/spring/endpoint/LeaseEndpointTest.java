package io.leasehold.spring.endpoint;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.Application;
import io.leasehold.state.LeaderState;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.json.JsonParserFactory;

/** What operators see of the lease and can do to it over HTTP. */
@Tag("slow")
class LeaseEndpointTest {
    private static final String EXPOSED = "management.endpoints.web.exposure.include=*";
    private static final String WRITABLE = "management.endpoint.lease.access=unrestricted";
    private static final String STATE_WRITABLE = "management.endpoint.leasestate.access=unrestricted";

    @TempDir
    Path directory;

    private final HttpClient client = HttpClient.newHttpClient();
    private final LeaseStore store = MemoryStores.lease();

    @Test
    void theJsonShowsTheLeaderAndTheStatusOfThisInstance() throws Exception {
        try (Application leader = leading();
                Application standby = standby()) {
            String holder = leader.lease().status().holder();
            Map<String, Object> led = lease(leader);
            assertThat(led)
                    .containsEntry("name", "orders")
                    .containsEntry("location", store.location())
                    .containsEntry("unconfirmedRenewals", 0)
                    .containsEntry("refusedCommits", 0);
            assertThat(part(led, "leader")).containsEntry("holder", holder).containsEntry("epoch", 1);
            assertThat(part(led, "instance"))
                    .containsEntry("holder", holder)
                    .containsEntry("role", "leader")
                    .containsEntry("steppingDown", false)
                    .containsEntry("readable", true)
                    .extracting("failure", "restsUntil")
                    .containsOnlyNulls();
            assertThat(Instant.parse((String) part(led, "instance").get("leadsUntil")))
                    .isAfter(Instant.parse((String) part(led, "instance").get("confirmed")));
            assertThat(part(led, "listeners")).containsKeys("stage", "running", "stopped", "inFlight");

            Map<String, Object> watched = lease(standby);
            assertThat(part(watched, "leader")).containsEntry("holder", holder).containsEntry("epoch", 1);
            assertThat(part(watched, "instance"))
                    .containsEntry("holder", standby.lease().status().holder())
                    .containsEntry("role", "standby")
                    .extracting("confirmed", "leadsUntil")
                    .containsOnlyNulls();
        }
    }

    @Test
    void theJsonShowsEachInstancesReadinessIfSpreadIsOn() throws Exception {
        String[] known = {
            "lease.spread=true", "lease.renew-interval=250ms", "lease.state.store=none", "lease.file.path=" + directory
        };
        try (Application leader = leading(known);
                Application second = standby(known);
                Application third = standby(known);
                Application stranger = standby()) {
            third.lease().rest(Duration.ofHours(1));
            Map<String, Object> instances = Map.of(
                    leader.lease().status().holder(), "leads",
                    second.lease().status().holder(), "ready",
                    third.lease().status().holder(), "rests");
            for (Application application : List.of(leader, second, third)) {
                await().until(() -> instances.equals(lease(application).get("instances")));
            }
            assertThat(lease(stranger)).containsEntry("instances", null);
        }
    }

    @Test
    void thePageIsBesideTheJsonOnAnyPortAndPath() throws Exception {
        try (Application leader = leading("management.server.port=0", "management.endpoints.web.base-path=/manage")) {
            HttpResponse<String> page = send(leader, "/manage/lease/ui", HttpRequest.newBuilder());
            assertThat(page.statusCode()).isEqualTo(200);
            assertThat(page.headers().firstValue("Content-Type")).hasValue("text/html;charset=UTF-8");
            assertThat(page.body()).startsWith("<!doctype html>");
            assertThat(send(leader, "/manage/lease", HttpRequest.newBuilder()).body())
                    .contains("\"name\":\"orders\"");
            assertThat(send(leader, "/manage/lease/other", HttpRequest.newBuilder())
                            .statusCode())
                    .isEqualTo(404);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"servlet", "reactive"})
    void aTrailingSlashLeadsToThePage(String type) throws Exception {
        try (Application leader =
                leading("spring.main.web-application-type=" + type, "management.endpoints.web.base-path=/manage")) {
            HttpResponse<String> moved = send(leader, "/manage/lease/ui/", HttpRequest.newBuilder());

            assertThat(moved.statusCode()).isEqualTo(302);
            assertThat(moved.headers().firstValue("Location")).hasValue("../ui");
            assertThat(send(leader, "/manage/lease/other/", HttpRequest.newBuilder())
                            .statusCode())
                    .isEqualTo(404);
        }
    }

    @Test
    void theJsonNamesTheInstancesOwnAddress() throws Exception {
        try (Application leader = leading("management.server.port=0")) {
            assertThat(leader.get("/lease").body()).containsPattern("\"address\":\"[^\"]+:" + leader.port() + "\"");
        }
    }

    @Test
    void aReactiveApplicationAnswersTheSame() throws Exception {
        String[] reactive = {
            "spring.main.web-application-type=reactive",
            WRITABLE,
            STATE_WRITABLE,
            "lease.state.path=" + directory.resolve("state")
        };
        try (Application first = leading(reactive);
                Application second = standby(reactive)) {
            HttpResponse<String> page = first.get("/lease/ui");
            assertThat(page.headers().firstValue("Content-Type")).hasValue("text/html;charset=UTF-8");
            assertThat(page.body()).startsWith("<!doctype html>");
            assertThat(lease(first)).containsEntry("name", "orders");
            second.lease().rest(Duration.ofHours(1));
            assertThat(post(first, "/leasestate/orders", "{\"last\":\"17\"}").body())
                    .isEqualTo("{\"last\":\"17\"}");
            assertThat(first.get("/leasestate/orders").body()).isEqualTo("{\"last\":\"17\"}");
            second.lease().rest(Duration.ZERO);
            assertThat(first.get("/lease/ui?file=js").headers().firstValue("Content-Type"))
                    .hasValue("text/javascript;charset=UTF-8");
            assertThat(first.get("/lease/ui?file=other").statusCode()).isEqualTo(404);
            assertThat(first.get("/lease/other").statusCode()).isEqualTo(404);
            assertThat(post(first, "/lease/orders", "{\"rest\":\"1h\"}").body())
                    .contains(second.lease().status().holder() + " leads with epoch 3. This instance rests for 1h");
        }
    }

    @Test
    void writeOperationsAndTheStateEndpointAreOffByDefault() throws Exception {
        try (Application leader = leading()) {
            assertThat(post(leader, "/lease/orders", "{}").statusCode()).isEqualTo(405);
            assertThat(post(leader, "/lease/orders", "{").statusCode()).isEqualTo(405);
            assertThat(post(leader, "/lease/orders/*", "{\"action\":\"pause\"}").statusCode())
                    .isEqualTo(404);
            assertThat(post(leader, "/leasestate/orders/entries", "{\"a\":\"1\"}")
                            .statusCode())
                    .isEqualTo(404);
            assertThat(leader.get("/leasestate").statusCode()).isEqualTo(404);
            assertThat(leader.get("/leasestate/orders").statusCode()).isEqualTo(404);
            assertThat(leader.lease().isHeld()).isTrue();
        }
    }

    @Test
    void steppingDownNamesTheSuccessorAndItsEpoch() throws Exception {
        try (Application first = leading(WRITABLE);
                Application second = standby()) {
            String successor = second.lease().status().holder();
            assertThat(post(first, "/lease/orders", "{}").body())
                    .contains("Epoch 1 has ended, and " + successor + " leads with epoch 2")
                    .contains("\"holder\":\"" + successor + "\",\"epoch\":2");
            assertThat(first.lease().isHeld()).isFalse();
            assertThat(first.get("/lease").body()).contains("\"reason\":\"stepped down\"");
        }
    }

    @Test
    void anInstanceRestsUntilARestOfZeroIsPosted() throws Exception {
        try (Application only = leading(WRITABLE)) {
            only.lease().rest(Duration.ofHours(1));
            await().until(() -> only.lease().status().phase() == Phase.STANDBY);
            assertThat(part(lease(only), "instance"))
                    .containsEntry("role", "standby")
                    .extractingByKey("restsUntil")
                    .isNotNull();
            assertThat(post(only, "/lease/orders", "{\"rest\":\"2h\"}").body())
                    .contains("This instance didn't lead. This instance rests for 2h");
            assertThat(only.lease().status().resting()).isGreaterThan(Duration.ofHours(1));
            assertThat(post(only, "/lease/orders", "{\"rest\":\"600000\"}").body())
                    .contains("rests for 600000ms");
            assertThat(post(only, "/lease/orders", "{\"rest\":\"0s\"}").body())
                    .contains("This instance takes part again");
            assertThat(only.lease().status().resting()).isZero();
            only.clock().advanceUntil(only.lease()::isHeld);
        }
    }

    @Test
    void aWrongNameOrTimeIsRefusedWithTheReason() throws Exception {
        try (Application leader = leading(WRITABLE, STATE_WRITABLE)) {
            HttpResponse<String> unknown = post(leader, "/lease/invoices", "{}");
            assertThat(unknown.statusCode()).isEqualTo(404);
            assertThat(unknown.body()).contains("There is no lease invoices");
            HttpResponse<String> tooLong = post(leader, "/lease/orders", "{\"rest\":\"400d\"}");
            assertThat(tooLong.statusCode()).isEqualTo(400);
            assertThat(tooLong.body()).contains("365 days");
            HttpResponse<String> unclear = post(leader, "/lease/orders", "{\"rest\":\"soon\"}");
            assertThat(unclear.statusCode()).isEqualTo(400);
            assertThat(unclear.body()).contains("'soon' is not a valid duration");
            assertThat(post(leader, "/lease/orders", "{").body()).contains("isn't valid JSON");

            await().until(
                            () -> post(leader, "/lease/orders/*", "{\"action\":\"pause\"}"),
                            answer ->
                                    answer.statusCode() == 400 && answer.body().contains("state"));
            assertThat(post(leader, "/leasestate/orders/entries", "{\"a\":\"1\"}")
                            .body())
                    .contains("has no state");
            assertThat(leader.lease().isHeld()).isTrue();
        }
    }

    @Test
    void noRequestLetsAnInstanceLeadThatIsNoCandidate() throws Exception {
        try (Application watcher = start(WRITABLE, "lease.candidate=false")) {
            HttpResponse<String> refused = post(watcher, "/lease/orders", "{\"rest\":\"0s\"}");
            assertThat(refused.statusCode()).isEqualTo(400);
            assertThat(refused.body()).contains("lease.candidate");

            assertThat(post(watcher, "/lease/orders", "{\"rest\":\"1ms\"}").statusCode())
                    .isEqualTo(200);
            watcher.lease().rest(Duration.ZERO);
            watcher.clock().advance(Duration.ofDays(400));
            try (Application candidate = leading()) {
                assertThat(candidate.lease().requireEpoch()).isOne();
                watcher.clock().advanceUntil(() -> watcher.lease().status().epoch() == 1);
                assertThat(watcher.lease().status().role()).isEqualTo("none");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"servlet", "reactive"})
    @Tag("full")
    void aRefusalOverHttp2HasNoConnectionHeader(String type) throws Exception {
        try (Application watcher = start(
                WRITABLE,
                "lease.candidate=false",
                "server.http2.enabled=true",
                "spring.main.web-application-type=" + type)) {
            // The first request upgrades the connection.
            send(watcher, "/actuator/lease", HttpRequest.newBuilder());
            HttpResponse<String> refused = post(watcher, "/lease/orders/*", "{}");

            assertThat(refused.version()).isEqualTo(HttpClient.Version.HTTP_2);
            assertThat(refused.statusCode()).isEqualTo(409);
            assertThat(refused.headers().firstValue("Connection")).isEmpty();
        }
    }

    @Test
    void theLeaderExportsItsStateAndImportsTheSameJson() throws Exception {
        String stateIn = "lease.state.path=" + directory.resolve("state");
        try (Application leader = leading(STATE_WRITABLE, stateIn);
                Application standby = standby(STATE_WRITABLE, stateIn)) {
            standby.lease().rest(Duration.ofHours(1));
            leader.lease().state().commit(Map.of("last", "17", "file", "a\"b"));
            String exported = leader.get("/leasestate/orders").body();
            assertThat(exported).isEqualTo("{\"file\":\"a\\\"b\",\"last\":\"17\"}");
            assertThat(leader.get("/leasestate").body())
                    .isEqualTo("{\"orders\":{\"epoch\":1,\"entries\":" + exported + "}}");

            leader.lease().state().commit(Map.of("last", "18", "more", "x"));
            assertThat(post(leader, "/leasestate/orders", exported).body()).isEqualTo(exported);
            assertThat(leader.lease().state().entries()).isEqualTo(Map.of("last", "17", "file", "a\"b"));

            for (String wrong : List.of("", "{}", "{\"last\":null}")) {
                assertThat(post(leader, "/leasestate/orders", wrong).statusCode())
                        .as(wrong)
                        .isEqualTo(400);
            }
            assertThat(leader.lease().state().entries()).hasSize(2);

            await().until(() -> leader.lease()
                    .status()
                    .holder()
                    .equals(standby.lease().status().currentHolder()));
            for (HttpResponse<String> refused :
                    List.of(standby.get("/leasestate/orders"), post(standby, "/leasestate/orders", "{}"))) {
                assertThat(refused.statusCode()).isEqualTo(409);
                assertThat(refused.body())
                        .contains("This instance doesn't lead")
                        .contains(leader.lease().status().holder());
            }
        }
    }

    @Test
    void anImportWinsAgainstAJobThatHasReadTheOldCheckpoint() throws Exception {
        try (Application leader = leading(
                STATE_WRITABLE,
                "lease.state.path=" + directory.resolve("state"),
                "lease.drain-timeout=10m",
                "spring.main.sources=" + Job.class.getName())) {
            LeaderState state = leader.lease().state();
            state.commit("last", "100");
            FutureTask<HttpResponse<String>> imported =
                    new FutureTask<>(() -> post(leader, "/leasestate/orders", "{\"last\":\"7\"}"));
            AtomicBoolean ran = new AtomicBoolean();
            await().until(() -> {
                leader.bean(Job.class).run(() -> {
                    long last = Long.parseLong(state.get("last").orElseThrow());
                    new Thread(imported).start();
                    await().until(() ->
                            imported.isDone() || leader.lease().status().phase() == Phase.DRAINING);
                    state.commit(Map.of("last", Long.toString(last + 1), "more", "x"));
                    ran.set(true);
                });
                return ran.get();
            });

            assertThat(imported.get().statusCode()).isEqualTo(200);
            assertThat(state.entries()).isEqualTo(Map.of("last", "7"));
        }
    }

    static class Job {
        @LeaderOnly(onStandby = SKIP)
        void run(Runnable work) {
            work.run();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "servlet, spring.mvc.servlet.path=/app, /app/actuator",
        "servlet, management.server.port=0, /actuator",
        "servlet, management.endpoints.web.base-path=/, ''",
        "reactive, spring.webflux.base-path=/app, /app/actuator",
        "reactive, management.server.port=0, /actuator"
    })
    void aQueryParameterIsNoEntry(String type, String property, String prefix) throws Exception {
        try (Application leader = leading(
                STATE_WRITABLE,
                property,
                "spring.main.web-application-type=" + type,
                "management.endpoints.web.path-mapping.leasestate=checkpoints",
                "lease.state.path=" + directory.resolve("state"))) {
            leader.lease().state().commit("last", "17");
            String path = prefix + "/checkpoints/orders?pretty=true&last=1";

            for (String empty : List.of("", "{}")) {
                assertThat(send(leader, path, json(empty)).statusCode()).isEqualTo(400);
            }
            assertThat(leader.lease().state().entries()).isEqualTo(Map.of("last", "17"));
            assertThat(leader.lease().requireEpoch()).isOne();

            assertThat(send(leader, path, json("{\"last\":\"7\"}")).statusCode())
                    .isEqualTo(200);
            assertThat(leader.lease().state().entries()).isEqualTo(Map.of("last", "7"));
        }
    }

    private Application leading(String... properties) {
        Application application = start(properties);
        await().until(application.lease()::isHeld);
        return application;
    }

    private Application standby(String... properties) {
        Application application = start(properties);
        await().until(() -> !application.lease().status().terms().isEmpty());
        return application;
    }

    private Application start(String... properties) {
        String[] all = Arrays.copyOf(properties, properties.length + 1);
        all[properties.length] = EXPOSED;
        return new Application(store, all);
    }

    private HttpResponse<String> post(Application application, String path, String json)
            throws IOException, InterruptedException {
        return send(application, "/actuator" + path, json(json));
    }

    private static HttpRequest.Builder json(String body) {
        return HttpRequest.newBuilder()
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body));
    }

    private HttpResponse<String> send(Application application, String path, HttpRequest.Builder request)
            throws IOException, InterruptedException {
        URI uri = URI.create("http://localhost:" + application.port() + path);
        return client.send(request.uri(uri).build(), BodyHandlers.ofString());
    }

    /** The only lease, as an application describes it. */
    @SuppressWarnings("unchecked")
    private static Map<String, Object> lease(Application application) throws IOException, InterruptedException {
        Map<String, Object> all = JsonParserFactory.getJsonParser()
                .parseMap(application.get("/lease").body());
        return ((List<Map<String, Object>>) Objects.requireNonNull(all.get("leases"))).get(0);
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> part(Map<String, Object> whole, String name) {
        return (Map<String, Object>) Objects.requireNonNull(whole.get(name));
    }
}
