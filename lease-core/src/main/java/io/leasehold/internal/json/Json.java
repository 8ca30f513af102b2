package io.leasehold.internal.json;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.leasehold.state.StateRecord;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.StateVersion;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The JSON formats of the stores. Reading is strict: it converts no types, and refuses missing, null and duplicate fields and
 * trailing tokens. It ignores unknown fields, because a later version may add some. Thread-safe.
 *
 * <p>The names and the order of the record components are the stored format. Jackson binds them by reflection, so each record
 * is listed in {@code META-INF/native-image}.
 */
public final class Json {
    /** A longer ttl is a fault of the writer. */
    private static final Duration MAX_TTL = Duration.ofDays(365);

    private static final String DIRECTORY = "directory";

    private static final TypeReference<SortedMap<String, String>> ENTRIES = new TypeReference<>() {};

    private static final JsonMapper MAPPER = JsonMapper.builder(JsonFactory.builder()
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxStringLength(Integer.MAX_VALUE)
                            .maxNameLength(Integer.MAX_VALUE)
                            .build())
                    .build())
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
            .changeDefaultNullHandling(nulls -> JsonSetter.Value.construct(Nulls.FAIL, Nulls.FAIL))
            .withCoercionConfigDefaults(coercions -> {
                for (CoercionInputShape shape : CoercionInputShape.values()) {
                    coercions.setCoercion(shape, CoercionAction.Fail);
                }
            })
            .build();

    private Json() {}

    /** The contents are invalid. The message gives the reason, and never quotes the contents. */
    public static final class UnreadableException extends Exception {
        private static final long serialVersionUID = 1L;

        public UnreadableException(String message) {
            super(message);
        }
    }

    /** The file that identifies a directory. Its kind says whether the directory holds a lease or a state. */
    public record Marker(String kind, String lease, String id) {}

    /**
     * The state file of one term.
     *
     * @param lease the id in the lease's marker
     * @param sequence rises with every write
     * @param seeded whether the entries of the previous term have been copied
     */
    public record Segment(
            String lease, String holder, long epoch, long sequence, boolean seeded, Map<String, String> entries) {
        public Segment {
            entries = new TreeMap<>(entries);
        }
    }

    private record StoredLease(
            String holder,
            String claim,
            long epoch,
            long sequence,
            String ttl,
            String expiresAt,
            boolean released,
            String state,
            String process,
            String terms) {}

    private record StoredState(String lease, String holder, long epoch, long sequence, Map<String, String> entries) {}

    public static byte[] write(LeaseRecord record) {
        return MAPPER.writeValueAsBytes(toTree(record));
    }

    /** Adds the identity of the directory that the record is written into. */
    public static byte[] write(LeaseRecord record, long directory) {
        return MAPPER.writeValueAsBytes(toTree(record).put(DIRECTORY, directory));
    }

    private static ObjectNode toTree(LeaseRecord record) {
        return MAPPER.valueToTree(new StoredLease(
                record.holder(),
                record.claim(),
                record.epoch(),
                record.sequence(),
                record.ttl().toString(),
                record.expiresAt().toString(),
                record.released(),
                record.state().toString(),
                record.process(),
                record.terms()));
    }

    public static byte[] write(Marker marker) {
        return MAPPER.writeValueAsBytes(marker);
    }

    public static byte[] write(Segment segment) {
        return MAPPER.writeValueAsBytes(segment);
    }

    public static byte[] write(StateRecord state) {
        return MAPPER.writeValueAsBytes(new StoredState(
                state.leaseId(), state.holder(), state.epoch(), state.sequence(), new TreeMap<>(state.entries())));
    }

    /** Writes only the entries, for a store that keeps the rest of the state in its own fields. */
    public static byte[] writeEntries(Map<String, String> entries) {
        return MAPPER.writeValueAsBytes(new TreeMap<>(entries));
    }

    public static LeaseRecord readLease(byte[] contents) throws UnreadableException {
        LeaseRecord record = toLease(parse(contents));
        require(record.epoch() > 0, "epoch is out of range");
        return record;
    }

    /** Refuses a record of another epoch. */
    public static LeaseRecord readLease(byte[] contents, long epoch) throws UnreadableException {
        LeaseRecord record = toLease(parse(contents));
        requireEpoch(epoch, record.epoch());
        return record;
    }

    /** Refuses a record of another epoch, and a record that names another directory. */
    public static LeaseRecord readLease(byte[] contents, long epoch, long directory) throws UnreadableException {
        ObjectNode tree = parse(contents);
        LeaseRecord record = toLease(tree);
        requireEpoch(epoch, record.epoch());
        if (tree.has(DIRECTORY)) {
            JsonNode named = tree.get(DIRECTORY);
            require(named.isInt() || named.isLong(), "directory has the wrong type");
            require(
                    named.longValue() == directory,
                    "it was written into another directory, of which this one is a copy");
        }
        return record;
    }

    private static LeaseRecord toLease(ObjectNode tree) throws UnreadableException {
        // Format 1 has no state.
        if (!tree.has("state")) {
            tree.put("state", "");
        }
        // A record is valid without its process and its history, so damage to them counts as empty.
        for (String optional : List.of("process", "terms")) {
            if (!tree.path(optional).isString()) {
                tree.put(optional, "");
            }
        }
        StoredLease lease = bind(tree, StoredLease.class);
        return term(
                        lease.holder(),
                        lease.claim(),
                        lease.epoch(),
                        lease.sequence(),
                        lease.ttl(),
                        lease.expiresAt(),
                        lease.released(),
                        lease.state(),
                        lease.process())
                .withTerms(lease.terms());
    }

    /** Validates the fields of a lease record, which a store may keep in columns. The result has no history of terms. */
    public static LeaseRecord term(
            String holder,
            String claim,
            long epoch,
            long sequence,
            String ttl,
            String expiresAt,
            boolean released,
            String state,
            String process)
            throws UnreadableException {
        try {
            Duration parsed = Duration.parse(ttl);
            if (sequence < 0 || parsed.isNegative() || parsed.isZero() || parsed.compareTo(MAX_TTL) > 0) {
                throw new UnreadableException("sequence or ttl is out of range");
            }
            Instant expiry = Instant.parse(expiresAt);
            return new LeaseRecord(
                    holder, claim, epoch, sequence, parsed, expiry, released, StateVersion.parse(state), process, "");
        } catch (DateTimeException e) {
            throw new UnreadableException("ttl or expires_at is not in ISO 8601 format");
        } catch (IllegalArgumentException e) {
            throw new UnreadableException("state is not a version such as 7/42");
        }
    }

    public static Marker readMarker(byte[] contents) throws UnreadableException {
        return bind(parse(contents), Marker.class);
    }

    /** Refuses a segment of another epoch. */
    public static Segment readSegment(byte[] contents, long epoch) throws UnreadableException {
        Segment segment = bind(parse(contents), Segment.class);
        requireEpoch(epoch, segment.epoch());
        return segment;
    }

    public static StateRecord readState(byte[] contents) throws UnreadableException {
        StoredState state = bind(parse(contents), StoredState.class);
        require(state.epoch() > 0 && state.sequence() >= 0, "epoch or sequence is out of range");
        return new StateRecord(state.lease(), state.holder(), state.epoch(), state.sequence(), state.entries());
    }

    public static SortedMap<String, String> readEntries(byte[] contents) throws UnreadableException {
        try {
            return MAPPER.treeToValue(parse(contents), ENTRIES);
        } catch (JacksonException e) {
            throw new UnreadableException("an entry is not a string");
        }
    }

    /** Refuses contents that reach the limit of a read, because they may be truncated. */
    public static void requireWhole(byte[] contents, int limit) throws UnreadableException {
        if (contents.length >= limit) {
            throw new UnreadableException("it has " + limit + " bytes or more");
        }
    }

    private static void requireEpoch(long expected, long found) throws UnreadableException {
        if (found != expected) {
            throw new UnreadableException("it has epoch " + found + " instead of " + expected);
        }
    }

    private static void require(boolean valid, String reason) throws UnreadableException {
        if (!valid) {
            throw new UnreadableException(reason);
        }
    }

    /** Parses before binding, because binding would skip unknown fields without checking their encoding. */
    private static ObjectNode parse(byte[] contents) throws UnreadableException {
        try {
            if (MAPPER.readTree(contents) instanceof ObjectNode tree) {
                return tree;
            }
            throw new UnreadableException("it is not a JSON object");
        } catch (JacksonException e) {
            // Jackson's own message quotes the contents.
            TokenStreamLocation at = e.getLocation();
            String kind = e.getClass().getSimpleName();
            throw new UnreadableException(
                    at == null ? kind : kind + " in line " + at.getLineNr() + ", column " + at.getColumnNr());
        }
    }

    private static <T extends Record> T bind(ObjectNode tree, Class<T> type) throws UnreadableException {
        try {
            return MAPPER.treeToValue(tree, type);
        } catch (JacksonException e) {
            // Only the first element of the path is a field. The next one would be a key of the state.
            String field =
                    e.getPath().isEmpty() ? "a field" : e.getPath().get(0).getPropertyName();
            throw new UnreadableException(field + " is missing or has the wrong type");
        }
    }
}
