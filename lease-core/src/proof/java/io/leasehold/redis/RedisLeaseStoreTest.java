package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.store.ConditionalLeaseContract;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.GarbledLeaseContract;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreContract;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.LeaseStoreRaceContract;
import io.leasehold.store.MemberLeasesContract;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("servers")
class RedisLeaseStoreTest {
    @RegisterExtension
    final RedisHandles handles = new RedisHandles();

    @Nested
    class Contract extends LeaseStoreContract {
        @Override
        protected LeaseStore newHandle() {
            return handles.lease();
        }
    }

    @Nested
    class Condition extends ConditionalLeaseContract {
        @Override
        protected ConditionalLeaseStore newHandle() {
            return handles.lease();
        }
    }

    @Nested
    class Races extends LeaseStoreRaceContract {
        @Override
        protected LeaseStore newHandle() {
            return handles.lease();
        }
    }

    @Nested
    class Garbled extends GarbledLeaseContract {
        @Override
        protected LeaseStore newHandle() {
            return handles.lease();
        }

        @Override
        protected void garble(long epoch, String contents) {
            RedisServer.shared().command("HSET", handles.leaseKey(), "record", contents);
        }
    }

    @Nested
    class Members extends MemberLeasesContract {
        private final RedisStores stores = handles.open();

        private String key(String suffix) {
            return "lease:{" + handles.name() + "-" + suffix + "}:lease";
        }

        @Override
        protected LeaseStore member(String suffix) {
            return stores.lease(handles.name() + "-" + suffix);
        }

        @Override
        protected void delete(String suffix) {
            RedisServer.shared().command("DEL", key(suffix));
        }

        @Override
        protected boolean lists() {
            return false;
        }

        @Test
        void readAllNamesTheLeaseThatCannotBeRead() {
            RedisServer.shared().command("SET", key("1"), "no hash");
            assertThatThrownBy(() -> member("0").readAll(List.of(member("0"), member("1"), member("2"))))
                    .isInstanceOf(LeaseStoreException.class)
                    .hasMessageContaining(key("1"));
        }
    }
}
