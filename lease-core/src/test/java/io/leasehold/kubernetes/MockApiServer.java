package io.leasehold.kubernetes;

import io.fabric8.kubernetes.api.model.GenericKubernetesResourceList;
import io.fabric8.kubernetes.api.model.WatchEvent;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesCrudDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.http.Buffer;
import io.fabric8.mockwebserver.http.Dispatcher;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.ConditionalLeaseStore;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * fabric8's mock API server over HTTP, with injected faults. It handles one request at a time, stores objects and
 * serves watches. It refuses to create an existing object, and to update with an old resource version.
 *
 * <p>Unlike a real server, it has no authentication, roles, rate limits or admission. It doesn't validate names,
 * namespaces, the spec or a ConfigMap's size. It also lacks the rule that a PUT of a deleted object fails with the uid,
 * and recreates the object without it. Tests of these cases inject a real server's response.
 */
public final class MockApiServer implements AutoCloseable {
    /** A recorded request. */
    record Request(String method, String path, String body, RecordedRequest original) {
        /** The same request with another body. */
        Request withBody(String other) {
            return new Request(method, path, other, original);
        }

        private boolean isAbout(String lease) {
            return path.endsWith("/" + lease)
                    || path.endsWith("/" + lease + "-state")
                    || body.contains("\"" + lease + "\"")
                    || body.contains("\"" + lease + "-state\"");
        }

        String header(String header) {
            return String.valueOf(original.getHeader(header));
        }

        private RecordedRequest toDispatch() {
            Buffer buffer = new Buffer(body.getBytes(StandardCharsets.UTF_8));
            return new RecordedRequest(
                    original.getHttpVersion(), original.method(), path, original.getHeaders(), buffer);
        }
    }

    /** The server's normal handling of a request. */
    interface Usual {
        MockResponse answer(Request request);
    }

    /** Replaces the normal handling of a request. It must not block. */
    interface Fault {
        MockResponse answer(Request request, Usual usual);
    }

    private record Rule(Predicate<Request> concerns, Fault fault) {}

    /** Long enough for a machine that is busy with other tests. */
    static final KubernetesStores.Options PATIENT = new KubernetesStores.Options(null, Duration.ofSeconds(10));

    /** This logger logs every request. The reference keeps its level from being lost to garbage collection. */
    private static final Logger REQUEST_LOG = Logger.getLogger(MockWebServer.class.getName());

    private static final AtomicInteger NAMES = new AtomicInteger();

    private final KubernetesMockServer server;
    private final KubernetesClient client;
    private final List<Rule> rules = new CopyOnWriteArrayList<>();
    private final Queue<Request> requests = new ConcurrentLinkedQueue<>();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private @Nullable KubernetesStores patient;

    public MockApiServer() {
        REQUEST_LOG.setLevel(Level.WARNING);
        KubernetesCrudDispatcher objects = new KubernetesCrudDispatcher();
        Dispatcher dispatcher = new Dispatcher() {
            @Override
            public MockResponse dispatch(RecordedRequest recorded) {
                Request request =
                        new Request(recorded.getMethod(), recorded.getPath(), recorded.getUtf8Body(), recorded);
                Usual usual =
                        asked -> isHttpWatch(asked) ? events(objects, asked) : objects.dispatch(asked.toDispatch());
                // A test that has seen the request may change the rules.
                List<Rule> current = List.copyOf(rules);
                requests.add(request);
                for (Rule rule : current) {
                    if (rule.concerns.test(request)) {
                        return rule.fault.answer(request, usual);
                    }
                }
                return usual.answer(request);
            }
        };
        server = new KubernetesMockServer(
                new Context(), new MockWebServer(), new HashMap<>(), new UnhinderedDispatcher(dispatcher), false);
        server.init();
        client = server.createClient();
        client.getConfiguration().setWatchReconnectInterval(100);
    }

    private static boolean isHttpWatch(Request request) {
        return request.path().contains("watch=true")
                && !request.header("Upgrade").equalsIgnoreCase("websocket");
    }

    /**
     * The client falls back to plain HTTP if its WebSocket handshake fails. A real API server supports both, fabric8's only
     * WebSockets. This answer has an event for each current object and then ends, so the client asks again.
     */
    private static MockResponse events(KubernetesCrudDispatcher objects, Request watch) {
        String list = objects.handleGet(watch.path().replace("watch=true", "watch=false"))
                .getBody()
                .readUtf8();
        String events = Serialization.unmarshal(list, GenericKubernetesResourceList.class).getItems().stream()
                .map(object -> Serialization.asJson(new WatchEvent(object, "ADDED")) + "\n")
                .collect(Collectors.joining());
        return new MockResponse().setResponseCode(200).setBody(events);
    }

    /** A name that no other test uses. */
    public static String newName() {
        return "orders-" + NAMES.incrementAndGet();
    }

    /** The client of an application, or of a person at the command line. */
    public KubernetesClient client() {
        return client;
    }

    public ConditionalLeaseStore lease(String name) {
        return patient().lease(name);
    }

    public ConditionalLeaseStore lease(String name, KubernetesStores.Options options) {
        return connect(options).lease(name);
    }

    public ConditionalStateStore state(String lease) {
        return patient().state(lease);
    }

    /** Returns the stores that tests share unless they need their own client. */
    private KubernetesStores patient() {
        if (patient == null) {
            patient = KubernetesStores.of(client, PATIENT);
        }
        return patient;
    }

    KubernetesStores connect(KubernetesStores.Options options) {
        KubernetesStores made = KubernetesStores.of(client, options);
        opened.add(made);
        return made;
    }

    /** Replaces a lease's record with the given text. */
    public void garble(String lease, String contents) {
        client.leases().withName(lease).edit(found -> {
            found.getMetadata().getAnnotations().put(LeaseObjects.ANNOTATION, contents);
            return found;
        });
    }

    /** Applies a fault to all later requests that match. */
    void fault(Predicate<Request> concerns, Fault fault) {
        rules.add(new Rule(concerns, fault));
    }

    void faultsOver() {
        rules.clear();
    }

    /** A refusal as the API server words it. */
    static Fault status(int code, String message) {
        return (request, usual) -> new MockResponse()
                .setResponseCode(code)
                .setHeader("Content-Type", "application/json")
                .setBody("{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"status\":\"Failure\",\"code\":" + code
                        + ",\"message\":\"" + message + "\"}");
    }

    /** Executes the request, but delays the response. */
    static Fault slow(Duration delay) {
        return (request, usual) -> usual.answer(request).setBodyDelay(delay);
    }

    /** The requests with one of these methods since the last call of {@link #forgetRequests()}. */
    List<Request> requests(String method) {
        return requests.stream()
                .filter(request -> request.method().equals(method))
                .toList();
    }

    /** Counts only the requests for one lease, because those of other tests may still arrive. */
    long requestsAbout(String lease) {
        return requests.stream().filter(request -> request.isAbout(lease)).count();
    }

    public void forgetRequests() {
        requests.clear();
    }

    public void closeStores() throws Exception {
        for (AutoCloseable store : opened) {
            store.close();
        }
        opened.clear();
    }

    @Override
    public void close() throws Exception {
        closeStores();
        if (patient != null) {
            patient.close();
        }
        client.close();
        server.destroy();
    }
}
