package io.leasehold.kubernetes;

import static io.leasehold.SteppedLeases.RENEW;
import static io.leasehold.SteppedLeases.TTL;
import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.leasehold.Briefly;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.SteppedLeases;
import io.leasehold.faults.FaultProxy;
import io.leasehold.kubernetes.MockApiServer.Fault;
import io.leasehold.kubernetes.MockApiServer.Request;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Notices of a changed Lease, and hand-overs with and without them. */
@Tag("servers")
class KubernetesWatchTest extends MockApiServerFixture {
    private final AtomicInteger notices = new AtomicInteger();

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    private static boolean watches(Request request) {
        return request.path().contains("watch=");
    }

    private boolean isWatched() {
        return api.requests("GET").stream()
                .anyMatch(request -> watches(request) && request.path().contains(name));
    }

    private static void awaitNotice(AtomicInteger notices, int before) {
        await().until(() -> notices.get() > before);
    }

    private static LeaseRecord write(LeaseStore store, LeaseRecord record) throws LeaseStoreException {
        assertThat(store.replace(store.read(), record)).isEqualTo(WriteOutcome.CONFIRMED);
        return record;
    }

    @Test
    void aWatchIsNotifiedOfEveryWriteUntilItIsClosed() throws Exception {
        LeaseStore holder = api.lease(name);
        LeaseRecord record = write(holder, claim("a", 1));
        Closeable watch = api.lease(name).watch(notices::incrementAndGet);
        awaitNotice(notices, 0);
        await().until(this::isWatched);
        for (int i = 0; i < 3; i++) {
            int before = notices.get();
            record = write(holder, renewed(record));
            awaitNotice(notices, before);
        }
        watch.close();
        int before = notices.get();
        write(holder, renewed(record));
        Briefly.watch(Duration.ofMillis(300), () -> assertThat(notices).hasValue(before));
    }

    @Test
    void aWatchIsNotifiedWhenTheLeaseIsCreatedOrDeleted() throws Exception {
        Closeable watch = api.lease(name).watch(notices::incrementAndGet);
        LeaseStore other = api.lease(name);
        write(other, claim("a", 1));
        awaitNotice(notices, 0);
        // Unlike a real server, the mock does not replay a deletion between the list and the watch.
        await().until(this::isWatched);
        int before = notices.get();
        api.client().leases().withName(name).delete();
        awaitNotice(notices, before);
        watch.close();
    }

    @Test
    void otherLeasesAreNotWatched() throws Exception {
        Closeable watch = api.lease(name).watch(notices::incrementAndGet);
        await().until(this::isWatched);
        assertThat(api.requests("GET"))
                .as("a Role with resourceNames allows only requests that select the name")
                .filteredOn(request -> request.path().contains(name))
                .allMatch(request -> request.path().contains("fieldSelector=metadata.name%3D" + name));
        write(api.lease(MockApiServer.newName()), claim("a", 1));
        Briefly.watch(Duration.ofMillis(300), () -> assertThat(notices).hasValue(0));
        watch.close();
    }

    @Test
    void aWatchThatFindsNoServerDoesNotThrowAndComesBackWithIt() throws Exception {
        try (FaultProxy proxy = new FaultProxy(api.client().getMasterUrl().getPort());
                KubernetesClient application = applicationBy(proxy);
                KubernetesStores reached = KubernetesStores.of(application, MockApiServer.PATIENT)) {
            LeaseStore store = new KubernetesLeaseStore(reached, name);
            proxy.down();
            Closeable watch = store.watch(notices::incrementAndGet);
            proxy.up();
            LeaseRecord record = write(api.lease(name), claim("a", 1));
            awaitNotice(notices, 0);
            proxy.down();
            proxy.up();
            int before = notices.get();
            write(api.lease(name), renewed(record));
            awaitNotice(notices, before);
            watch.close();
        }
    }

    /** After a failed WebSocket handshake, the client watches over plain HTTP. */
    @Test
    void aWatchThatIsCutDuringItsHandshakeComesBack() throws Exception {
        LeaseRecord record = write(api.lease(name), claim("a", 1));
        try (FaultProxy proxy = new FaultProxy(api.client().getMasterUrl().getPort());
                KubernetesClient application = applicationBy(proxy);
                KubernetesStores reached = KubernetesStores.of(application, MockApiServer.PATIENT)) {
            api.fault(request -> watches(request) && request.path().contains(name), (request, usual) -> {
                api.faultsOver();
                proxy.cutNextReply();
                return usual.answer(request);
            });
            try (Closeable watch = reached.lease(name).watch(notices::incrementAndGet)) {
                await().until(() -> proxy.repliesLost() > 0 && notices.get() > 0);
                int before = notices.get();
                write(api.lease(name), renewed(record));
                awaitNotice(notices, before);
            }
        }
    }

    @Test
    void aWatchRestartsIfItsResourceVersionIsTooOld() throws Exception {
        LeaseRecord record = write(api.lease(name), claim("a", 1));
        AtomicInteger refusals = new AtomicInteger();
        Fault gone = MockApiServer.status(410, "too old resource version");
        api.fault(
                KubernetesWatchTest::watches,
                (request, usual) ->
                        refusals.getAndIncrement() == 0 ? gone.answer(request, usual) : usual.answer(request));
        Closeable watch = api.lease(name).watch(notices::incrementAndGet);
        await().until(() -> refusals.get() > 1);
        int before = notices.get();
        write(api.lease(name), renewed(record));
        awaitNotice(notices, before);
        watch.close();
    }

    @Test
    void closingTheClientEndsItsThreadsEvenWhileAWatchIsTriedAgain() throws Exception {
        LeaseStore before = api.lease(name);
        before.read();
        api.fault(KubernetesWatchTest::watches, MockApiServer.status(403, "not allowed"));
        Set<Thread> others = Thread.getAllStackTraces().keySet();
        KubernetesStores reached = KubernetesStores.of(api.client(), MockApiServer.PATIENT);
        Closeable watch = new KubernetesLeaseStore(reached, name).watch(notices::incrementAndGet);
        await().until(() -> isWatched());
        reached.close();
        watch.close();
        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet().stream()
                        .filter(thread ->
                                !others.contains(thread) && thread.getName().startsWith("vert.x"))
                        .collect(Collectors.toSet()))
                .isEmpty());
    }

    @Test
    void aReleasedLeaseIsTakenOverBeforeTheStandbysNextPoll() throws Exception {
        handOver(RENEW);
    }

    @Test
    void aStandbyWithoutNoticesLooksEveryRenewInterval() throws Exception {
        api.fault(request -> request.path().contains("fieldSelector="), MockApiServer.status(403, "not allowed"));
        handOver(Duration.ofMillis(200));
    }

    private void handOver(Duration renewInterval) throws Exception {
        LeaseStore stored = api.lease(name);
        try (LeaderLease first = contender(api.lease(name), renewInterval);
                LeaderLease second = contender(stored, renewInterval)) {
            first.start();
            await().until(first::isHeld);
            long epoch = first.requireEpoch();
            second.start();
            await().until(() -> second.status().epoch() == epoch);
            first.close();
            await().until(second::isHeld);
            assertThat(second.requireEpoch()).isEqualTo(epoch + 1);
        }
    }

    @Test
    void aHolderThatVanishedIsSucceededAfterItsTtl() throws Exception {
        try (FaultProxy proxy = new FaultProxy(api.client().getMasterUrl().getPort());
                KubernetesClient application = applicationBy(proxy);
                KubernetesStores cutOff = KubernetesStores.of(application, MockApiServer.PATIENT)) {
            LeaderLease first = time.start(cutOff.lease(name), null);
            LeaderLease second = time.start(api.lease(name), null);
            assertThat(first.isHeld()).isTrue();
            proxy.down();
            time.pass(TTL.minusMillis(1));
            assertThat(first.isHeld() || second.isHeld()).isFalse();
            time.pass(Duration.ofMillis(1));
            assertThat(second.isHeld()).isTrue();
            time.closeAll();
        }
    }

    private LeaderLease contender(LeaseStore store, Duration renewInterval) {
        LeaseSettings settings = LeaseSettings.builder(name)
                .ttl(TTL)
                .renewInterval(renewInterval)
                .drainTimeout(Duration.ZERO)
                .build();
        return new LeaderLease(settings, store, null);
    }

    private static KubernetesClient applicationBy(FaultProxy proxy) {
        Config config = new ConfigBuilder(api.client().getConfiguration())
                .withAutoConfigure(false)
                .withMasterUrl("http://localhost:" + proxy.port())
                .build();
        return new KubernetesClientBuilder().withConfig(config).build();
    }
}
