package io.leasehold.sample.salesforce;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.Channel;
import io.grpc.Status.Code;
import io.grpc.StatusException;
import io.leasehold.sample.salesforce.PubSubApi.Event;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericEnumSymbol;
import org.apache.avro.generic.GenericFixed;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns Avro payloads into JSON. An event that can't be decoded gets no JSON, so that it doesn't block the topic.
 * Thread-safe.
 *
 * <p>A batch is read again until {@code GetSchema} has failed ten times for its schema on this instance. From then on,
 * each batch asks once, and is stored even if that fails. In the JSON, {@code NaN} and the infinities are strings.
 */
final class EventDecoder {
    private static final Logger LOG = LoggerFactory.getLogger(EventDecoder.class);

    /** An outage can't be waited out for ever, because an unknown schema id can have the same status. */
    private static final int ATTEMPTS = 10;

    private static final Set<Code> REFUSALS = Set.of(Code.INVALID_ARGUMENT, Code.NOT_FOUND, Code.PERMISSION_DENIED);

    /** An id is the hash of its schema, so entries never become stale. */
    private final Map<String, Schema> schemas = new ConcurrentHashMap<>();

    private final Map<String, Integer> failures = new ConcurrentHashMap<>();
    private final ObjectMapper mapper = new ObjectMapper();
    private final Duration timeout;

    EventDecoder(Duration timeout) {
        this.timeout = timeout;
    }

    /** Returns the JSON of each event, or null in its place. Throws if the batch should be read again. */
    List<@Nullable String> decode(Channel channel, List<Event> events) throws StatusException {
        for (String id : events.stream().map(Event::schemaId).distinct().toList()) {
            if (!schemas.containsKey(id)) {
                fetch(channel, id);
            }
        }
        List<@Nullable String> json = new ArrayList<>();
        for (Event event : events) {
            Schema schema = schemas.get(event.schemaId());
            json.add(schema == null ? null : json(event, schema));
        }
        return json;
    }

    private void fetch(Channel channel, String id) throws StatusException {
        String text;
        try {
            text = PubSubApi.getSchema(channel, id, timeout);
        } catch (StatusException e) {
            Code code = e.getStatus().getCode();
            if (code == Code.UNAUTHENTICATED
                    || (!REFUSALS.contains(code) && failures.merge(id, 1, Integer::sum) < ATTEMPTS)) {
                throw e;
            }
            LOG.warn("Events with the schema {} are stored without JSON. GetSchema failed: {}", id, e.getMessage());
            return;
        }
        try {
            schemas.put(id, new Schema.Parser().parse(text));
        } catch (RuntimeException e) {
            LOG.warn("Events with the schema {} are stored without JSON. It is invalid: {}", id, e.getMessage());
        }
    }

    private @Nullable String json(Event event, Schema schema) {
        try {
            BinaryDecoder payload =
                    DecoderFactory.get().binaryDecoder(event.payload().toByteArray(), null);
            Object value = new GenericDatumReader<>(schema).read(null, payload);
            if (!payload.isEnd()) {
                throw new IOException("The payload is longer than its schema allows");
            }
            return mapper.writeValueAsString(plain(value));
        } catch (IOException | RuntimeException | StackOverflowError e) {
            // The exception's message may quote the event.
            LOG.warn(
                    "The event with the replay id {} is stored without JSON. It doesn't match the schema {}: {}",
                    PubSubApi.base64(event.replayId()),
                    event.schemaId(),
                    e.getClass().getName());
            return null;
        }
    }

    /** Avro's own JSON encoder would wrap each optional value in an object that names its type. */
    private static @Nullable Object plain(@Nullable Object value) {
        return switch (value) {
            case GenericRecord record -> {
                Map<String, @Nullable Object> fields = new LinkedHashMap<>();
                record.getSchema()
                        .getFields()
                        .forEach(field -> fields.put(field.name(), plain(record.get(field.pos()))));
                yield fields;
            }
            case Map<?, ?> map -> {
                Map<String, @Nullable Object> entries = new LinkedHashMap<>();
                map.forEach((key, entry) -> entries.put(key.toString(), plain(entry)));
                yield entries;
            }
            case Collection<?> array -> array.stream().map(EventDecoder::plain).toList();
            case GenericFixed fixed -> fixed.bytes();
            case CharSequence text -> text.toString();
            case GenericEnumSymbol<?> symbol -> symbol.toString();
            // Jackson writes bytes as Base64, and NaN and the infinities as strings.
            case null, default -> value;
        };
    }
}
