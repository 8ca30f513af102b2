package io.leasehold.spring.endpoint;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.http.InvalidMediaTypeException;
import org.springframework.http.MediaType;
import org.springframework.util.StringUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamLocation;

/**
 * Limits a request before the actuator handles it. The actuator alone would read a body of any size, and let the body
 * and the query override the path variables.
 *
 * @param parameters the query parameters that are passed on
 * @param allowsNull whether a posted value may be null
 * @param maxFields the maximum number of posted fields, which protects the heap
 * @param limit the maximum size of the body, in bytes
 * @param remedy the advice in the error for a body that is too large
 */
record RequestRules(
        Set<String> parameters, Selectors selectors, boolean allowsNull, long maxFields, int limit, String remedy) {

    /** @param bytes negative if the length isn't known */
    void checkLength(long bytes) throws RefusedRequestException {
        if (bytes > limit) {
            throw tooLarge();
        }
    }

    RefusedRequestException tooLarge() {
        return RefusedRequestException.tooLarge("The body has more than " + limit + " bytes. " + remedy);
    }

    /** Validates the body, and returns it for the actuator. Escapes fields that have the name of a path variable. */
    byte[] check(byte[] body, @Nullable String contentType) throws RefusedRequestException {
        checkLength(body.length);
        Charset charset = charsetOf(contentType);
        Map<String, @Nullable String> fields = parse(body, charset);
        if (fields.keySet().stream().noneMatch(selectors::needsEscape)) {
            return body;
        }
        return JsonText.of(fields).getBytes(charset);
    }

    private static Charset charsetOf(@Nullable String contentType) throws RefusedRequestException {
        try {
            Charset named = StringUtils.hasText(contentType)
                    ? MediaType.parseMediaType(contentType).getCharset()
                    : null;
            return named == null ? StandardCharsets.UTF_8 : named;
        } catch (InvalidMediaTypeException e) {
            throw RefusedRequestException.invalid(e.getMessage() + ". Send application/json");
        }
    }

    /** The keys of the result are escaped. */
    private Map<String, @Nullable String> parse(byte[] body, Charset charset) throws RefusedRequestException {
        try (JsonParser parser = JsonText.parser(body, charset)) {
            return parser.nextToken() == null ? Map.of() : fields(parser);
        } catch (JacksonException e) {
            TokenStreamLocation at = e.getLocation();
            throw RefusedRequestException.invalid("The body isn't valid JSON"
                    + (at == null ? "" : " in line " + at.getLineNr() + ", column " + at.getColumnNr()) + ": "
                    + e.getOriginalMessage() + ". Look for a trailing comma or missing quotes");
        }
    }

    private Map<String, @Nullable String> fields(JsonParser parser) throws RefusedRequestException {
        if (!parser.hasToken(JsonToken.START_OBJECT)) {
            throw RefusedRequestException.invalid("The body isn't a JSON object. Post one with strings as its values");
        }
        Map<String, @Nullable String> fields = new LinkedHashMap<>();
        for (String key = parser.nextName(); key != null; key = parser.nextName()) {
            fields.put(selectors.escape(key), value(key, parser));
            if (fields.size() > maxFields) {
                throw RefusedRequestException.tooLarge("The body has more than " + maxFields
                        + " entries, which is too many for the heap. Post fewer entries, or enlarge the heap");
            }
        }
        if (parser.nextToken() != null) {
            throw RefusedRequestException.invalid("The body has more content after its JSON object. Post only one");
        }
        return fields;
    }

    /** Converts a number or a boolean to a string, as the actuator does. */
    private @Nullable String value(String key, JsonParser parser) throws RefusedRequestException {
        JsonToken token = parser.nextToken();
        String wrong = switch (token) {
            case START_ARRAY -> "an array";
            case START_OBJECT -> "an object";
            case VALUE_NULL -> allowsNull ? null : "null";
            default -> null;
        };
        if (wrong != null) {
            throw RefusedRequestException.invalid("The value of '" + StringUtils.truncate(key) + "' is " + wrong
                    + ". Post a string, or leave it out");
        }
        return token == JsonToken.VALUE_NULL ? null : parser.getString();
    }
}
