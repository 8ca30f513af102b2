package io.leasehold.spring.endpoint;

import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;

/**
 * Reads and writes flat JSON objects. Avoids Jackson's mapper, because the Jackson annotations of early Spring Boot 3.5
 * releases are too old for it.
 */
final class JsonText {
    private static final JsonFactory JSON =
            JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    private JsonText() {}

    /** Passes the default charset as raw bytes, so that Jackson can detect UTF-16 and a byte order mark. */
    static JsonParser parser(byte[] body, Charset charset) {
        return charset.equals(StandardCharsets.UTF_8)
                ? JSON.createParser(ObjectReadContext.empty(), body)
                : JSON.createParser(
                        ObjectReadContext.empty(), new InputStreamReader(new ByteArrayInputStream(body), charset));
    }

    /** The result has only ASCII characters. */
    static String of(Map<String, @Nullable String> fields) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
            json.writeStartObject();
            fields.forEach(json::writeStringProperty);
            json.writeEndObject();
        }
        return text.toString();
    }
}
