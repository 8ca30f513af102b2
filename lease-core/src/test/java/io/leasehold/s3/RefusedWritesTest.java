package io.leasehold.s3;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.s3.FakeS3.Defect;
import io.leasehold.s3.FakeS3.Quirk;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;

/** A bucket that can be read gets the writes that it demands, or fails the check with a remedy. */
@NullMarked
@Tag("slow")
class RefusedWritesTest {
    @AutoClose
    private final FakeS3 server = new FakeS3();

    private final S3Stores stores = stores(RequestChecksumCalculation.WHEN_REQUIRED);
    private final LeaseStore lease = stores.lease("orders");

    private S3Stores stores(RequestChecksumCalculation checksums) {
        return server.stores(server.clientBuilder().requestChecksumCalculation(checksums), Duration.ofMinutes(1));
    }

    private void assertClaims(long epoch) throws LeaseStoreException {
        assertThat(lease.replace(lease.read(), claim("a", epoch))).isEqualTo(WriteOutcome.CONFIRMED);
    }

    @ParameterizedTest
    @CsvSource({
        "LOCKS_OBJECTS, WHEN_REQUIRED",
        "LOCKS_OBJECTS, WHEN_SUPPORTED",
        "REFUSES_MD5, WHEN_REQUIRED",
        "REFUSES_MD5, WHEN_SUPPORTED"
    })
    void aBucketGetsContentMd5OnlyIfItDemandsIt(Quirk quirk, RequestChecksumCalculation checksums) throws Exception {
        server.have(quirk);
        S3Stores own = stores(checksums);
        LeaseStore store = own.lease("orders");

        store.check();
        assertThat(store.replace(store.read(), claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
        own.state("orders").open(1, "a", "lease-1").write(Map.of("orders", "1"));

        assertThat(lease.read().epoch()).isOne();
        assertThat(stores.state("orders").snapshot()).containsEntry("orders", "1");
    }

    @Test
    void objectLockThatIsTurnedOnLaterCostsOneRequestAndFailsNoWrite() throws Exception {
        assertClaims(1);
        server.have(Quirk.LOCKS_OBJECTS);
        server.takeRequests();

        assertClaims(2);
        assertClaims(3);

        assertThat(server.takeRequests())
                .filteredOn("PUT leases/orders"::equals)
                .hasSize(3);
    }

    @Test
    void aServerThatIsNotSatisfiedByContentMd5FailsTheCheck() {
        server.refuse("PUT", 400, "InvalidRequest", FakeS3.CHECKSUM_REQUIRED);

        assertThatThrownBy(lease::check)
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContainingAll("refuses writes", "Object Lock parameters", "lease.s3.bucket");
        assertThat(server.takeRequests())
                .filteredOn(request -> request.startsWith("PUT"))
                .hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({
        "400, InvalidRequest",
        "400, InvalidArgument",
        "400, KMS.DisabledException",
        "400, XAmzContentSHA256Mismatch",
        "403, AccountProblem",
        "403, ''",
        "405, MethodNotAllowed",
        "411, MissingContentLength",
        "501, ''"
    })
    void aLastingRefusalFailsTheCheckButARunningInstanceKeepsTrying(int status, String code) throws Exception {
        server.refuse("PUT", status, code);

        assertThatThrownBy(lease::check)
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContainingAll("refuses writes", status + " " + code, "lease.s3.bucket");
        assertThatThrownBy(() -> assertClaims(1)).isInstanceOf(LeaseStoreException.class);

        server.heal();
        assertClaims(1);
    }

    @ParameterizedTest
    @CsvSource({
        "400, RequestTimeout",
        "400, IncompleteBody",
        "400, BadDigest",
        "400, ThrottlingException",
        "400, KMS.ThrottlingException",
        "403, RequestTimeTooSkewed",
        "403, QuotaExceeded",
        "404, ''",
        "408, ''",
        "429, TooManyRequests",
        "500, InternalError",
        "503, SlowDown"
    })
    void aRefusalThatCanPassIsNoMisconfiguration(int status, String code) {
        server.refuse("PUT", status, code);

        assertThatThrownBy(lease::check).isInstanceOf(LeaseStoreException.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"REFUSES_EVERY_IF_MATCH", "SENDS_NO_ETAG"})
    void aServerOnWhichNoConditionCanBeTrueFailsTheCheck(Defect defect) throws Exception {
        server.have(defect);

        assertThatThrownBy(lease::check)
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining("no proxy");

        server.heal();
        assertClaims(1);
    }
}
