package io.leasehold.sample.salesforce;

import com.google.protobuf.DynamicMessage;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;

/** The call {@code GetSchema}. Thread-safe. */
final class FakeSchemas implements ServerCallHandler<DynamicMessage, DynamicMessage> {
    static final String ORDER = """
            {"type":"record","name":"Order__e","namespace":"com.sforce.eventbus","fields":[
              {"name":"Number__c","type":"long"},
              {"name":"Note__c","type":["null","string"],"default":null}]}""";

    private final FakeLogin login;
    private final Map<String, String> schemas = new HashMap<>(Map.of("schema 1", ORDER));
    private final List<String> requests = new ArrayList<>();
    private final Queue<Status> failures = new ArrayDeque<>();

    FakeSchemas(FakeLogin login) {
        this.login = login;
    }

    /** Turns Avro's JSON encoding into its binary encoding. */
    static byte[] encode(String schemaText, String avroJson) {
        try {
            Schema schema = new Schema.Parser().parse(schemaText);
            Object value = new GenericDatumReader<>(schema)
                    .read(null, DecoderFactory.get().jsonDecoder(schema, avroJson));
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            new GenericDatumWriter<>(schema).write(value, EncoderFactory.get().directBinaryEncoder(bytes, null));
            return bytes.toByteArray();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    synchronized void add(String id, String schema) {
        schemas.put(id, schema);
    }

    /** With DEADLINE_EXCEEDED, the call gets no answer. */
    synchronized void failNextCall(Status status) {
        failures.add(status);
    }

    /** The ids that were asked for. */
    synchronized List<String> requests() {
        return List.copyOf(requests);
    }

    @Override
    public ServerCall.Listener<DynamicMessage> startCall(
            ServerCall<DynamicMessage, DynamicMessage> call, Metadata headers) {
        call.request(1);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(DynamicMessage request) {
                answer(call, headers, (String) Wire.field(request, "id"));
            }
        };
    }

    private synchronized void answer(ServerCall<DynamicMessage, DynamicMessage> call, Metadata headers, String id) {
        requests.add(id);
        Metadata trailers = new Metadata();
        String schema = schemas.get(id);
        if (!login.isValid(headers)) {
            trailers.put(Wire.ERROR_CODE, FakeLogin.AUTH_ERROR);
            call.close(Status.UNAUTHENTICATED, trailers);
        } else if (!failures.isEmpty()) {
            Status failure = failures.remove();
            if (failure.getCode() != Status.Code.DEADLINE_EXCEEDED) {
                call.close(failure, trailers);
            }
        } else if (id.isEmpty()) {
            call.close(Status.INVALID_ARGUMENT, trailers);
        } else if (schema == null) {
            // Other clients have recorded this answer for an unknown id.
            trailers.put(Wire.ERROR_CODE, "sfdc.platform.eventbus.grpc.schema.api.unavailable");
            call.close(Status.UNAVAILABLE, trailers);
        } else {
            call.sendHeaders(new Metadata());
            call.sendMessage(Wire.message("SchemaInfo", Map.of("json", schema, "id", id, "rpc", "1")));
            call.close(Status.OK, trailers);
        }
    }
}
