package io.leasehold.internal.json;

import io.leasehold.state.StateRecord;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.StateVersion;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * What stores write down, as JSON. Reading is strict: nothing is converted from one type to another, missing, duplicate and
 * trailing parts are refused, and only unknown fields, which a later version may add, are passed over. Immutable.
 */
public final class Json {
    /** A ttl beyond this is a fault of whoever wrote it, not a lease. */
    private static final Duration LONGEST_TTL = Duration.ofDays(365);

    /** Maps need no reflection, which would take most of the time of a first hand-over. */
    private static final JsonMapper MAPPER = JsonMapper.builder(JsonFactory.builder()
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxStringLength(Integer.MAX_VALUE)
                            .maxNameLength(Integer.MAX_VALUE)
                            .build())
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private static final TypeReference<Map<String, @Nullable Object>> PARTS = new TypeReference<>() {};

    private static final String HOLDER = "holder";
    private static final String EPOCH = "epoch";
    private static final String SEQUENCE = "sequence";
    private static final String LEASE = "lease";
    private static final String ENTRIES = "entries";
    private static final String DIRECTORY = "directory";

    private Json() {}

    /** Contents that cannot be understood; the message says why, without the contents. */
    public static final class UnreadableException extends Exception {
        private static final long serialVersionUID = 1L;

        public UnreadableException(String message) {
            super(message);
        }
    }

    /** The file that tells what a directory is for. Its kind is a lease or a state. */
    public record Marker(String kind, String lease, String id) {}

    /**
     * The file of a term of the state.
     *
     * @param lease the id in the lease's marker
     * @param holder who opened the epoch
     * @param epoch the term's number
     * @param sequence rises with every write
     * @param seeded whether the entries of the term before have been taken over
     * @param entries the state
     */
    public record Segment(
            String lease, String holder, long epoch, long sequence, boolean seeded, Map<String, String> entries) {}

    public static byte[] write(LeaseRecord record) {
        return MAPPER.writeValueAsBytes(parts(record));
    }

    /** A term of the lease as text, with a mark of the directory that it is written into. */
    public static byte[] write(LeaseRecord record, long directory) {
        Map<String, Object> parts = parts(record);
        parts.put(DIRECTORY, directory);
        return MAPPER.writeValueAsBytes(parts);
    }

    private static Map<String, Object> parts(LeaseRecord record) {
        Map<String, Object> parts = new LinkedHashMap<>();
        parts.put(HOLDER, record.holder());
        parts.put("claim", record.claim());
        parts.put(EPOCH, record.epoch());
        parts.put(SEQUENCE, record.sequence());
        parts.put("ttl", record.ttl().toString());
        parts.put("expires_at", record.expiresAt().toString());
        parts.put("released", record.released());
        parts.put("state", record.state().toString());
        parts.put("process", record.process());
        parts.put("terms", record.terms());
        return parts;
    }

    public static byte[] write(Marker marker) {
        Map<String, Object> parts = new LinkedHashMap<>();
        parts.put("kind", marker.kind());
        parts.put(LEASE, marker.lease());
        parts.put("id", marker.id());
        return MAPPER.writeValueAsBytes(parts);
    }

    public static byte[] write(Segment segment) {
        Map<String, Object> parts = new LinkedHashMap<>();
        parts.put(LEASE, segment.lease());
        parts.put(HOLDER, segment.holder());
        parts.put(EPOCH, segment.epoch());
        parts.put(SEQUENCE, segment.sequence());
        parts.put("seeded", segment.seeded());
        parts.put(ENTRIES, segment.entries());
        return MAPPER.writeValueAsBytes(parts);
    }

    public static LeaseRecord readLease(byte[] contents, long epoch) throws UnreadableException {
        return record(parts(contents), epoch);
    }

    /** Reads a term of the lease, and checks the directory that it was written into, if it names one. */
    public static LeaseRecord readLease(byte[] contents, long epoch, long directory) throws UnreadableException {
        Parts parts = parts(contents);
        LeaseRecord record = record(parts, epoch);
        if (parts.has(DIRECTORY) && parts.number(DIRECTORY) != directory) {
            throw new UnreadableException("it was written into another directory, of which this one is a copy");
        }
        return record;
    }

    /** Reads a term of the lease that names its epoch itself. */
    public static LeaseRecord readLease(byte[] contents) throws UnreadableException {
        Parts parts = parts(contents);
        return record(parts, parts.positive(EPOCH));
    }

    /** Without the name of the process, or the terms before it, a term is as good as any. */
    private static LeaseRecord record(Parts parts, long epoch) throws UnreadableException {
        requireEpoch(epoch, parts.number(EPOCH));
        return term(
                        parts.text(HOLDER),
                        parts.text("claim"),
                        epoch,
                        parts.number(SEQUENCE),
                        parts.text("ttl"),
                        parts.text("expires_at"),
                        parts.flag("released"),
                        // Format 1 has no such field.
                        parts.has("state") ? parts.text("state") : "",
                        parts.textIfAny("process"))
                .withTerms(parts.textIfAny("terms"));
    }

    /** A term of the lease whose parts a store keeps apart, without the terms before it. */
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
            if (sequence < 0 || parsed.isNegative() || parsed.isZero() || parsed.compareTo(LONGEST_TTL) > 0) {
                throw new UnreadableException("sequence or ttl is out of range");
            }
            return new LeaseRecord(
                    holder,
                    claim,
                    epoch,
                    sequence,
                    parsed,
                    Instant.parse(expiresAt),
                    released,
                    StateVersion.parse(state),
                    process,
                    "");
        } catch (DateTimeException e) {
            throw new UnreadableException("ttl or expires_at is not an ISO-8601 duration and instant");
        } catch (IllegalArgumentException e) {
            throw new UnreadableException("state is no version of a state, such as 7/42");
        }
    }

    public static Marker readMarker(byte[] contents) throws UnreadableException {
        Parts parts = parts(contents);
        return new Marker(parts.text("kind"), parts.text(LEASE), parts.text("id"));
    }

    public static Segment readSegment(byte[] contents, long epoch) throws UnreadableException {
        Parts parts = parts(contents);
        requireEpoch(epoch, parts.number(EPOCH));
        return new Segment(
                parts.text(LEASE),
                parts.text(HOLDER),
                epoch,
                parts.number(SEQUENCE),
                parts.flag("seeded"),
                parts.object(ENTRIES).texts());
    }

    public static byte[] write(StateRecord state) {
        Map<String, Object> parts = new LinkedHashMap<>();
        parts.put(LEASE, state.leaseId());
        parts.put(HOLDER, state.holder());
        parts.put(EPOCH, state.epoch());
        parts.put(SEQUENCE, state.sequence());
        parts.put(ENTRIES, new TreeMap<>(state.entries()));
        return MAPPER.writeValueAsBytes(parts);
    }

    public static StateRecord readState(byte[] contents) throws UnreadableException {
        Parts parts = parts(contents);
        if (parts.number(SEQUENCE) < 0) {
            throw new UnreadableException("sequence is out of range");
        }
        return new StateRecord(
                parts.text(LEASE),
                parts.text(HOLDER),
                parts.positive(EPOCH),
                parts.number(SEQUENCE),
                parts.object(ENTRIES).texts());
    }

    /** The entries of a state as text, for a store that keeps the rest in fields of its own. */
    public static byte[] writeEntries(Map<String, String> entries) {
        return MAPPER.writeValueAsBytes(new TreeMap<>(entries));
    }

    public static SortedMap<String, String> readEntries(byte[] contents) throws UnreadableException {
        return parts(contents).texts();
    }

    /** Refuses a text that reaches the limit of what is read, because it may go on. */
    public static void requireWhole(byte[] contents, int limit) throws UnreadableException {
        if (contents.length >= limit) {
            throw new UnreadableException("it has " + limit + " bytes or more");
        }
    }

    private static void requireEpoch(long name, long contents) throws UnreadableException {
        if (name != contents) {
            throw new UnreadableException("it names epoch " + contents + ", its file name " + name);
        }
    }

    private static Parts parts(byte[] contents) throws UnreadableException {
        try {
            Map<String, @Nullable Object> all = MAPPER.readValue(contents, PARTS);
            if (all == null) {
                throw new UnreadableException("it is null");
            }
            return new Parts(all);
        } catch (JacksonException e) {
            throw new UnreadableException(describe(e));
        }
    }

    /** The kind of fault and its place; Jackson's own messages quote the contents, which may be anything. */
    private static String describe(JacksonException e) {
        TokenStreamLocation place = e.getLocation();
        String kind = e.getClass().getSimpleName();
        return place == null ? kind : kind + " in line " + place.getLineNr() + ", column " + place.getColumnNr();
    }

    /** What an object of a text holds, as it was written: nothing is converted from one type to another. */
    private record Parts(Map<String, @Nullable Object> all) {
        boolean has(String name) {
            return all.containsKey(name);
        }

        String text(String name) throws UnreadableException {
            if (all.get(name) instanceof String text) {
                return text;
            }
            throw new UnreadableException(name + " is missing, or no text");
        }

        String textIfAny(String name) {
            return all.get(name) instanceof String text ? text : "";
        }

        long number(String name) throws UnreadableException {
            Object value = all.get(name);
            if (value instanceof Integer || value instanceof Long) {
                return ((Number) value).longValue();
            }
            throw new UnreadableException(name + " is missing, or no whole number");
        }

        long positive(String name) throws UnreadableException {
            long number = number(name);
            if (number < 1) {
                throw new UnreadableException(name + " is out of range");
            }
            return number;
        }

        boolean flag(String name) throws UnreadableException {
            if (all.get(name) instanceof Boolean flag) {
                return flag;
            }
            throw new UnreadableException(name + " is missing, or neither true nor false");
        }

        @SuppressWarnings("unchecked") // Every object was read as such a map.
        Parts object(String name) throws UnreadableException {
            if (all.get(name) instanceof Map<?, ?> parts) {
                return new Parts((Map<String, @Nullable Object>) parts);
            }
            throw new UnreadableException(name + " is missing, or no object");
        }

        SortedMap<String, String> texts() throws UnreadableException {
            SortedMap<String, String> texts = new TreeMap<>();
            for (Map.Entry<String, @Nullable Object> entry : all.entrySet()) {
                if (!(entry.getValue() instanceof String text)) {
                    throw new UnreadableException("an entry is no text");
                }
                texts.put(entry.getKey(), text);
            }
            return texts;
        }
    }
}
