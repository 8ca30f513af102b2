package io.leasehold.internal.json;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.internal.json.Json.Marker;
import io.leasehold.internal.json.Json.Segment;
import io.leasehold.internal.json.Json.UnreadableException;
import io.leasehold.state.StateRecord;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.StateVersion;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Instances of different releases share the stores, so the bytes must not change. */
class JsonTest {
    private static final LeaseRecord LEASE = new LeaseRecord(
            "a",
            "c",
            7,
            42,
            Duration.ofSeconds(90),
            Instant.parse("2030-01-02T02:00:30.120Z"),
            false,
            new StateVersion(7, 12),
            "host:1/2",
            "6\tb\n7\ta");
    private static final String LEASE_FIELDS = "\"holder\":\"a\",\"claim\":\"c\",\"epoch\":7,\"sequence\":42,"
            + "\"ttl\":\"PT1M30S\",\"expires_at\":\"2030-01-02T02:00:30.120Z\",\"released\":false,"
            + "\"state\":\"7/12\",\"process\":\"host:1/2\",\"terms\":\"6\\tb\\n7\\ta\"";

    private static final Map<String, String> ENTRIES = Map.of("b", "\"\\/\u001f", "Zoë", "🚀", "a", "");
    private static final String ENTRIES_JSON = "{\"Zoë\":\"🚀\",\"a\":\"\",\"b\":\"\\\"\\\\/\\u001F\"}";

    @Test
    void aLeaseKeepsItsBytes() throws Exception {
        byte[] plain = bytes("{" + LEASE_FIELDS + "}");
        byte[] inDirectory = bytes("{" + LEASE_FIELDS + ",\"directory\":1835021}");

        assertThat(Json.write(LEASE)).isEqualTo(plain);
        assertThat(Json.write(LEASE, 1835021)).isEqualTo(inDirectory);
        assertThat(Json.readLease(plain)).isEqualTo(LEASE);
        assertThat(Json.readLease(inDirectory, 7, 1835021)).isEqualTo(LEASE);
    }

    @Test
    void aMarkerKeepsItsBytes() throws Exception {
        Marker marker = new Marker("lease", "orders", "4711");
        byte[] stored = bytes("{\"kind\":\"lease\",\"lease\":\"orders\",\"id\":\"4711\"}");

        assertThat(Json.write(marker)).isEqualTo(stored);
        assertThat(Json.readMarker(stored)).isEqualTo(marker);
    }

    @Test
    void aSegmentKeepsItsBytes() throws Exception {
        Segment segment = new Segment("id", "a", 7, 12, true, ENTRIES);
        byte[] stored = bytes("{\"lease\":\"id\",\"holder\":\"a\",\"epoch\":7,\"sequence\":12,\"seeded\":true,"
                + "\"entries\":" + ENTRIES_JSON + "}");

        assertThat(Json.write(segment)).isEqualTo(stored);
        assertThat(Json.readSegment(stored, 7)).isEqualTo(segment);
    }

    @Test
    void aStateKeepsItsBytes() throws Exception {
        StateRecord state = new StateRecord("id", "a", 7, 12, ENTRIES);
        byte[] stored = state(ENTRIES_JSON);

        assertThat(Json.write(state)).isEqualTo(stored);
        assertThat(Json.readState(stored)).isEqualTo(state);
        assertThat(Json.writeEntries(ENTRIES)).isEqualTo(bytes(ENTRIES_JSON));
        assertThat(Json.readEntries(bytes(ENTRIES_JSON))).isEqualTo(ENTRIES);
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "\"5\"", "5.0", "[5]"})
    void aDirectoryOfTheWrongTypeIsRefusedOnlyWhereItIsChecked(String directory) throws Exception {
        byte[] stored = bytes("{" + LEASE_FIELDS + ",\"directory\":" + directory + "}");

        assertThatThrownBy(() -> Json.readLease(stored, 7, 5)).hasMessage("directory has the wrong type");
        assertThat(Json.readLease(stored, 7)).isEqualTo(LEASE);
    }

    @Test
    void anUnknownFieldMustBeValidUtf8() {
        byte[] stored = ("{\"later\":\"\u00ed\u00a0\u0080\"," + LEASE_FIELDS + "}").getBytes(ISO_8859_1);

        assertThatThrownBy(() -> Json.readLease(stored)).isInstanceOf(UnreadableException.class);
    }

    @Test
    void anErrorNamesTheField() {
        byte[] stored = bytes("{" + LEASE_FIELDS.replace("expires_at", "expiresAt") + "}");

        assertThatThrownBy(() -> Json.readLease(stored)).hasMessage("expires_at is missing or has the wrong type");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"secret\":null}",
                "{\"secret\":1}",
                "{\"secret\":[\"secret\"]}",
                "{\"secret\":\"\",\"secret\":\"\"}",
                "{\"secret\":secret}",
                "\"secret\""
            })
    void anErrorNeverQuotesTheState(String entries) {
        assertThatThrownBy(() -> Json.readEntries(bytes(entries)))
                .isInstanceOf(UnreadableException.class)
                .hasMessageNotContaining("secret")
                .hasNoCause();
        assertThatThrownBy(() -> Json.readState(state(entries)))
                .isInstanceOf(UnreadableException.class)
                .hasMessageNotContaining("secret")
                .hasNoCause();
    }

    @Test
    void anUnknownFieldMayHaveAnyType() throws Exception {
        String later = "\"later\":[null,1.5,99999999999999999999,{\"epoch\":[true]}],";

        assertThat(Json.readLease(bytes("{" + later + LEASE_FIELDS + "}"))).isEqualTo(LEASE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "\"7\"", "7.0", "[7]", "true", "18446744073709551623"})
    void aNumberIsNeverConverted(String epoch) {
        byte[] stored = bytes("{" + LEASE_FIELDS.replace("\"epoch\":7", "\"epoch\":" + epoch) + "}");

        assertThatThrownBy(() -> Json.readLease(stored)).hasMessage("epoch is missing or has the wrong type");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "[]", "{", "{\"a\":", "{\"a\":[", "{}{}", "{} 1"})
    void onlyOneWholeObjectIsRead(String contents) {
        assertThatThrownBy(() -> Json.readEntries(bytes(contents))).isInstanceOf(UnreadableException.class);
    }

    @Test
    void deepNestingIsRefusedBeforeTheStackOverflows() {
        byte[] stored = bytes("{\"later\":" + "[".repeat(100_000));

        assertThatThrownBy(() -> Json.readLease(stored)).isInstanceOf(UnreadableException.class);
    }

    private static byte[] state(String entries) {
        return bytes("{\"lease\":\"id\",\"holder\":\"a\",\"epoch\":7,\"sequence\":12,\"entries\":" + entries + "}");
    }

    private static byte[] bytes(String json) {
        return json.getBytes(UTF_8);
    }
}
