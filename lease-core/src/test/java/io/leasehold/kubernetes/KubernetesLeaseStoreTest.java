package io.leasehold.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.store.ConditionalLeaseContract;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.GarbledLeaseContract;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreContract;
import io.leasehold.store.LeaseStoreRaceContract;
import io.leasehold.store.MemberLeasesContract;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class KubernetesLeaseStoreTest extends MockApiServerFixture {
    @Nested
    class Contract extends LeaseStoreContract {
        @Override
        protected LeaseStore newHandle() {
            return api.lease(name);
        }

        @Override
        protected long highestEpoch() {
            return Integer.MAX_VALUE;
        }
    }

    @Nested
    class Condition extends ConditionalLeaseContract {
        @Override
        protected ConditionalLeaseStore newHandle() {
            return api.lease(name);
        }
    }

    @Nested
    class Races extends LeaseStoreRaceContract {
        @Override
        protected LeaseStore newHandle() {
            return api.lease(name);
        }

        @Override
        protected int rounds() {
            return 20;
        }
    }

    @Nested
    class Garbled extends GarbledLeaseContract {
        @Override
        protected LeaseStore newHandle() {
            return api.lease(name);
        }

        @Override
        protected void garble(long epoch, String contents) {
            api.garble(name, contents);
        }
    }

    @Nested
    class Members extends MemberLeasesContract {
        private final KubernetesStores stores = api.connect(MockApiServer.PATIENT);

        @Override
        protected LeaseStore member(String suffix) {
            return stores.lease(name + "-" + suffix);
        }

        @Override
        protected void delete(String suffix) {
            api.client().leases().withName(name + "-" + suffix).delete();
        }

        @AfterEach
        void deleteLeases() {
            api.faultsOver();
            api.client().leases().delete();
        }

        /** The paths of the requests, from the kind on. */
        private List<String> requestsToRead(int count) throws Exception {
            api.forgetRequests();
            member("0")
                    .readAll(IntStream.range(0, count)
                            .mapToObj(number -> member(String.valueOf(number)))
                            .toList());
            return api.requests("GET").stream()
                    .map(request -> request.path().substring(request.path().indexOf("leases")))
                    .toList();
        }

        @Test
        void manyLeasesAreListedUnlessTheNamespaceHasFarMore() throws Exception {
            api.client().leases().delete();
            assertThat(requestsToRead(2)).hasSize(2).doesNotContain("leases");
            assertThat(requestsToRead(3)).containsExactly("leases");
            for (int i = 0; i < 31; i++) {
                write("other" + i, LeaseRecords.claim("a", 1));
            }
            assertThat(requestsToRead(3)).containsExactly("leases");
            assertThat(requestsToRead(3)).hasSize(3).doesNotContain("leases");
            assertThat(requestsToRead(30)).containsExactly("leases");
        }

        @Test
        void aForbiddenListIsNotRepeated() throws Exception {
            api.fault(request -> request.path().endsWith("/leases"), MockApiServer.status(403, "forbidden"));
            assertThat(member("0").highestMember()).isEmpty();
            assertThat(requestsToRead(5)).hasSize(5).doesNotContain("leases");
        }

        @Test
        void aWatchedLeaseNeedsNoRequestUntilItsWatchEnds() throws Exception {
            LeaseStore first = member("0");
            Closeable watch = first.watch(() -> {});
            await().until(() -> !stores.currentWatches().isEmpty());
            LeaseRecord held = write("0", LeaseRecords.claim("a", 1));
            await().until(() -> held.equals(first.readAll(List.of(first)).get(0).record()));

            assertThat(requestsToRead(1)).isEmpty();
            watch.close();
            assertThat(requestsToRead(1)).hasSize(1);
        }

        @Test
        void aClaimThatFollowsAStaleAnswerIsRefused() throws Exception {
            LeaseRecord held = write("1", LeaseRecords.claim("a", 1));
            LeaseStore second = member("1");
            LeaseSnapshot stale =
                    second.readAll(List.of(second, member("2"), member("3"))).get(0);
            write("1", LeaseRecords.renewed(held));

            assertThat(second.replace(stale, LeaseRecords.claim("b", 2))).isEqualTo(WriteOutcome.SUPERSEDED);
        }
    }
}
