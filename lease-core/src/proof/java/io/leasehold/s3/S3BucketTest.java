package io.leasehold.s3;

import static io.leasehold.s3.SeaweedServer.ADMIN;
import static io.leasehold.s3.SeaweedServer.BUCKET;
import static io.leasehold.s3.SeaweedServer.READER;
import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Bucket;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.ObjectLockEnabled;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;

/** Buckets, permissions and limits on a real SeaweedFS. */
@Tag("servers")
class S3BucketTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    private final SeaweedServer server = SeaweedServer.shared();
    private final String name = "test-" + UUID.randomUUID();
    private final List<S3Client> clients = new ArrayList<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();

    private final class Recorder implements ExecutionInterceptor {
        @Override
        public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
            requests.add(
                    context.httpRequest().method() + " " + context.httpRequest().encodedPath());
        }
    }

    @AfterEach
    void closeClients() {
        clients.forEach(S3Client::close);
    }

    private S3Stores stores(String accessKey, String bucket) {
        S3Client client = SeaweedServer.clientBuilder(server.port(), accessKey)
                .overrideConfiguration(settings -> settings.addExecutionInterceptor(new Recorder()))
                .build();
        clients.add(client);
        return S3Stores.of(client, new S3Stores.Options(bucket, S3Stores.Options.DEFAULT_PREFIX, TIMEOUT));
    }

    private LeaderLease start(S3Stores stores) {
        return time.start(stores.lease(name), stores.state(name));
    }

    private Map<String, String> storedEntries() {
        return server.stores(TIMEOUT).state(name).snapshot();
    }

    @Test
    void aLeaderRenewsWithOneWriteAndReadsOnlyItsState() {
        LeaderLease leader = start(stores(ADMIN, BUCKET));
        assertThat(leader.isHeld()).isTrue();
        requests.clear();
        time.pass(SteppedLeases.RENEW);
        assertThat(requests)
                .containsExactlyInAnyOrder(
                        "PUT /leases/leasehold/leases/" + name, "GET /leases/leasehold/states/" + name);
    }

    @Test
    void aMissingBucketIsNamedAndNotCreated() {
        S3Stores stores = stores(ADMIN, name);
        String message = "The bucket '" + name + "' doesn't exist";
        assertThatThrownBy(stores.lease(name)::check)
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContainingAll(message, "create it for a new lease");
        assertThatThrownBy(stores.lease(name)::read)
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining(message);
        assertThatThrownBy(stores.state(name)::snapshot)
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining(message);
        assertThat(server.client().listBuckets().buckets()).map(Bucket::name).doesNotContain(name);
    }

    @Test
    void aMissingPermissionIsNamedAndNothingChanges() throws Exception {
        start(stores(ADMIN, BUCKET)).state().commit("orders", "1");
        S3Stores stores = stores(READER, BUCKET);
        LeaseStore lease = stores.lease(name);
        LeaseSnapshot before = lease.read();

        assertThatThrownBy(lease::check)
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContainingAll("A permission is missing", "PutObject", "403 AccessDenied", "s3:PutObject");
        assertThatThrownBy(() -> lease.replace(before, claim("b", 2)))
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining("A permission is missing");
        assertThatThrownBy(() -> stores.state(name).open(2, "b", lease.location()))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining("A permission is missing");

        assertThat(lease.read()).isEqualTo(before);
        assertThat(storedEntries()).isEqualTo(Map.of("orders", "1"));
    }

    @Test
    void aUserThatIsLimitedToAPrefixPassesOnlyThere() throws Exception {
        try (S3Client client = SeaweedServer.clientBuilder(server.port(), SeaweedServer.MINIMAL)
                .build()) {
            S3Stores.of(client, new S3Stores.Options(BUCKET, S3Stores.Options.DEFAULT_PREFIX, TIMEOUT))
                    .lease(name)
                    .check();
            assertThatThrownBy(S3Stores.of(client, new S3Stores.Options(BUCKET, "other/", TIMEOUT))
                            .lease(name)::check)
                    .isInstanceOf(LeaseConfigurationException.class)
                    .hasMessageContaining("A permission is missing");
        }
    }

    @Test
    void aDeletedLeaseContinuesWithTheEpochOfItsState() {
        LeaderLease first = start(stores(ADMIN, BUCKET));
        first.state().commit("orders", "1");
        first.close();
        server.client().deleteObject(request -> request.bucket(BUCKET).key("leasehold/leases/" + name));
        LeaderLease second = start(stores(ADMIN, BUCKET));
        time.passUntil(second::isHeld);
        assertThat(second.requireEpoch()).isGreaterThan(1);
        assertThat(second.state().entries()).isEqualTo(Map.of("orders", "1"));
    }

    @Test
    void anUnknownAccessKeyIsNamed() {
        assertThatThrownBy(stores("unknown", BUCKET).lease(name)::check)
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining("rejects the credentials")
                .hasMessageNotContaining(SeaweedServer.SECRET);
    }

    @Test
    void aCheckChangesNeitherTheLeaseNorTheState() throws Exception {
        start(stores(ADMIN, BUCKET)).state().commit("orders", "1");
        S3Stores stores = stores(ADMIN, BUCKET);
        LeaseSnapshot before = stores.lease(name).read();
        stores.lease(name).check();
        stores.state(name).check();
        assertThat(stores.lease(name).read()).isEqualTo(before);
        assertThat(storedEntries()).isEqualTo(Map.of("orders", "1"));
    }

    @Test
    void aCommitOverTheLimitIsRefusedAndNothingIsLost() {
        LeaderLease leader = start(stores(ADMIN, BUCKET));
        String large = "x".repeat(S3Requests.SIZE_LIMIT - 4096);
        leader.state().commit("large", large);

        assertThatThrownBy(() -> leader.state().commit("more", "x".repeat(4096)))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContainingAll("holds at most 4192256", "Nothing was written");

        leader.state().commit("orders", "1");
        leader.close();
        assertThat(start(stores(ADMIN, BUCKET)).requireEpoch()).isEqualTo(2);
        Map<String, String> inherited = storedEntries();
        assertThat(inherited.keySet()).containsExactlyInAnyOrder("large", "orders");
        assertThat(large.equals(inherited.get("large"))).isTrue();
    }

    @Test
    @Tag("full")
    void instancesThatProbeAtTheSameTimeAllPass() throws Exception {
        S3Stores.Options options = new S3Stores.Options(BUCKET, name + "/", TIMEOUT);
        List<Callable<LeaseSnapshot>> checks = new ArrayList<>();
        for (int instance = 0; instance < 12; instance++) {
            LeaseStore lease = S3Stores.of(server.client(), options).lease("orders");
            checks.add(() -> {
                lease.check();
                return lease.read();
            });
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<LeaseSnapshot> check : threads.invokeAll(checks)) {
                assertThat(check.get().epoch()).isZero();
            }
        } finally {
            threads.shutdown();
        }
    }

    @Test
    void aVersionedBucketHandsOverTheState() {
        server.client().createBucket(request -> request.bucket(name));
        server.client()
                .putBucketVersioning(request -> request.bucket(name)
                        .versioningConfiguration(versioning -> versioning.status(BucketVersioningStatus.ENABLED)));
        LeaderLease first = start(stores(ADMIN, name));
        first.state().commit("orders", "1");
        first.close();
        LeaderLease second = start(stores(ADMIN, name));
        assertThat(second.requireEpoch()).isEqualTo(2);
        assertThat(stores(ADMIN, name).state(name).snapshot()).isEqualTo(Map.of("orders", "1"));
    }

    @Test
    void aBucketWithObjectLockHandsOverTheStateAndKeepsEachVersion() {
        server.client().createBucket(request -> request.bucket(name).objectLockEnabledForBucket(true));
        server.client()
                .putObjectLockConfiguration(request -> request.bucket(name)
                        .objectLockConfiguration(lock -> lock.objectLockEnabled(ObjectLockEnabled.ENABLED)
                                .rule(rule -> rule.defaultRetention(retention -> retention
                                        .mode(ObjectLockRetentionMode.GOVERNANCE)
                                        .days(1)))));
        S3Client client = SeaweedServer.clientBuilder(server.port(), ADMIN)
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .build();
        clients.add(client);
        S3Stores.Options options = new S3Stores.Options(name, "", TIMEOUT);

        LeaderLease first = start(S3Stores.of(client, options));
        first.state().commit("orders", "1");
        time.pass(SteppedLeases.RENEW);
        first.close();
        LeaderLease second = start(S3Stores.of(client, options));

        assertThat(second.requireEpoch()).isEqualTo(2);
        assertThat(second.state().entries()).isEqualTo(Map.of("orders", "1"));
        assertThat(client.listObjectVersions(request -> request.bucket(name).prefix("leases/"))
                        .versions())
                .hasSizeGreaterThanOrEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a b+c", "a%2Fb", "a?b=c&d", "bestellungen-ü", "..a"})
    void aNameThatNeedsEncodingIsReadAndListed(String odd) throws Exception {
        S3Stores stores = server.stores(TIMEOUT);
        LeaseStore member = stores.lease(odd + name + "-3");
        assertThat(member.replace(member.read(), claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
        assertThat(member.read().epoch()).isOne();
        assertThat(stores.lease(odd + name + "-0").highestMember()).hasValue(3);
    }
}
