package io.leasehold.s3;

import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.released;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** Which requests are sent, and how they end, with a client that retries by default. */
@Tag("slow")
class S3RequestsTest {
    @AutoClose
    private final FakeS3 server = new FakeS3();

    private final S3Stores stores = server.stores();
    private final LeaseStore lease = stores.lease("orders");
    private final StateStore state = stores.state("orders");

    @BeforeEach
    void probe() throws Exception {
        lease.check();
        server.takeRequests();
    }

    @Test
    void aClaimARenewalAndAReleaseAreOneWriteEach() throws Exception {
        LeaseSnapshot free = lease.read();
        LeaseRecord first = claim("a", 1);
        server.takeRequests();
        for (LeaseRecord next : List.of(first, renewed(first), released(renewed(first)))) {
            assertThat(lease.replace(free, next)).isEqualTo(WriteOutcome.CONFIRMED);
            assertThat(server.takeRequests()).containsExactly("PUT leases/orders");
        }
    }

    @Test
    void aCommitIsOneWrite() {
        StateSession session = state.open(1, "a", "lease-1");
        server.takeRequests();
        session.write(Map.of("orders", "1"));
        assertThat(server.takeRequests()).containsExactly("PUT states/orders");
    }

    /** A proxy or an HTTP client below the SDK can still repeat a request. */
    @ParameterizedTest
    @CsvSource({"412, PreconditionFailed", "409, ConditionalRequestConflict", "500, InternalError"})
    void aStoredClaimRenewalOrReleaseThatIsReportedAsFailedIsConfirmed(int status, String code) throws Exception {
        LeaseRecord first = claim("a", 1);
        for (LeaseRecord next : List.of(first, renewed(first), released(renewed(first)))) {
            LeaseSnapshot before = lease.read();
            server.storeNextWriteAndAnswer(status, code);
            assertThat(lease.replace(before, next)).isEqualTo(WriteOutcome.CONFIRMED);
            assertThat(stores.lease("orders").read().record()).isEqualTo(next);
        }
    }

    @Test
    void aStoredOpenThatIsReportedAsRefusedKeepsTheEntries() {
        stores.state("orders").open(1, "b", "lease-1").write(Map.of("orders", "1"));
        server.storeNextWriteAndAnswer(412, "PreconditionFailed");
        StateSession session = state.open(2, "a", "lease-1");
        assertThat(session.entries()).isEqualTo(Map.of("orders", "1"));
        session.write(Map.of("orders", "2"));
        assertThat(stores.state("orders").snapshot()).isEqualTo(Map.of("orders", "2"));
    }

    @Test
    void aStoredCommitThatIsReportedAsRefusedSucceeds() {
        StateSession session = state.open(1, "a", "lease-1");
        server.storeNextWriteAndAnswer(412, "PreconditionFailed");
        session.write(Map.of("orders", "1"));
        assertThat(stores.state("orders").snapshot()).isEqualTo(Map.of("orders", "1"));
        session.write(Map.of("orders", "2"));
        assertThat(stores.state("orders").snapshot()).isEqualTo(Map.of("orders", "2"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", "strategy", "policy"})
    @SuppressWarnings("deprecation")
    void theSdkRetriesNoRequestRegardlessOfTheClientsSettings(String retries) throws Exception {
        S3ClientBuilder builder = server.clientBuilder().overrideConfiguration(settings -> {
            if (retries.equals("strategy")) {
                settings.retryStrategy(strategy -> strategy.maxAttempts(5));
            } else if (retries.equals("policy")) {
                settings.retryPolicy(RetryMode.LEGACY);
            }
        });
        LeaseStore retrying = server.stores(builder, Duration.ofMinutes(1)).lease("orders");
        retrying.check();
        LeaseSnapshot free = retrying.read();
        server.takeRequests();
        server.refuse("", 500, "InternalError");
        assertThatThrownBy(() -> retrying.replace(free, claim("a", 1))).isInstanceOf(LeaseStoreException.class);
        assertThat(server.takeRequests()).containsExactly("PUT leases/orders", "GET leases/orders");
    }

    @Test
    void aListingHasAllPages() throws Exception {
        for (int member = 0; member <= 3 * FakeS3.PAGE; member++) {
            server.put("leases/outbox-" + member, "{}");
        }
        assertThat(stores.lease("outbox-0").highestMember()).hasValue(3 * FakeS3.PAGE);
    }

    @ParameterizedTest
    @EnumSource(names = {"LISTS_DIRECTORIES", "DENIES_DIRECTORIES"})
    void theMembersAreListedWithAPrefixThatTheBucketAllows(FakeS3.Quirk quirk) throws Exception {
        server.have(quirk);
        for (String name : List.of("inbox-30", "outbox-0", "outbox-12", "outbox-2", "outbox-9", "outboxes-40")) {
            server.put("leases/" + name, "{}");
        }
        assertThat(stores.lease("outbox-0").highestMember()).hasValue(12);
    }

    private static final class WithoutDns implements SdkHttpClient, ExecutableHttpRequest {
        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
            return this;
        }

        @Override
        public HttpExecuteResponse call() throws UnknownHostException {
            throw new UnknownHostException("storage.invalid");
        }

        @Override
        public void abort() {}

        @Override
        public void close() {}
    }

    @Test
    void anUnknownHostIsNamed() {
        S3ClientBuilder builder = server.clientBuilder().httpClient(new WithoutDns());
        assertThatThrownBy(server.stores(builder, Duration.ofMinutes(1)).lease("orders")::check)
                .hasMessageContaining("UnknownHostException: storage.invalid");
    }

    @Test
    void aTimeoutNamesTheLateFailureOfAnEarlierRequest() {
        CompletableFuture<Boolean> givenUp = new CompletableFuture<>();
        CompletableFuture<AwsCredentials> never = new CompletableFuture<>();
        AtomicBoolean first = new AtomicBoolean(true);
        S3ClientBuilder builder = server.clientBuilder().credentialsProvider(() -> {
            if (first.getAndSet(false) && givenUp.join()) {
                throw SdkClientException.create("Unable to reach the token service");
            }
            return never.join();
        });
        LeaseStore waiting = server.stores(builder, Duration.ofMillis(50)).lease("orders");
        try {
            assertThatThrownBy(waiting::read).hasMessageContaining("no response");
            givenUp.complete(true);
            await().untilAsserted(() -> assertThatThrownBy(waiting::read)
                    .hasMessageContainingAll("no response", "Unable to reach the token service"));
        } finally {
            never.cancel(false);
        }
    }

    @Test
    void aCheckWaitsForTheCauseOfItsTimeout() {
        S3ClientBuilder builder = server.clientBuilder().credentialsProvider(() -> {
            // A slow look-up: it outlasts the timeout.
            new CompletableFuture<Boolean>()
                    .completeOnTimeout(true, 300, TimeUnit.MILLISECONDS)
                    .join();
            throw SdkClientException.create("Unable to reach the token service");
        });
        assertThatThrownBy(server.stores(builder, Duration.ofMillis(1)).lease("orders")::check)
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining("Unable to reach the token service");
    }

    @Test
    void aLookUpOfCredentialsThatHangsEndsInATimeout() {
        CompletableFuture<AwsCredentials> credentials = new CompletableFuture<>();
        LeaseStore waiting = server.stores(
                        server.clientBuilder().credentialsProvider(credentials::join), Duration.ofMillis(500))
                .lease("orders");
        try {
            assertThatThrownBy(waiting::read)
                    .isInstanceOf(LeaseStoreException.class)
                    .hasMessageContainingAll("no response within 500 ms", "credentials");
        } finally {
            credentials.complete(AwsBasicCredentials.create("dummy", "dummy"));
        }
        await().ignoreExceptions().until(() -> waiting.read().epoch() == 0);
    }

    @Test
    void missingCredentialsAreReportedInTheWordsOfTheSdk() {
        S3ClientBuilder builder = server.clientBuilder().credentialsProvider(() -> {
            throw SdkClientException.create("Unable to load credentials from any of the providers");
        });
        assertThatThrownBy(server.stores(builder, Duration.ofMinutes(1)).lease("orders")::check)
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContainingAll("s3://leases/leases/orders", "Unable to load credentials");
    }
}
