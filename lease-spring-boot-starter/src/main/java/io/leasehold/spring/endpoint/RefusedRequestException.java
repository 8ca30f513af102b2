package io.leasehold.spring.endpoint;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;

/**
 * Rejects a request before it reaches its operation. The message may quote the body, so it goes only to the client, and
 * is never logged.
 */
final class RefusedRequestException extends Exception {
    private static final long serialVersionUID = 1L;

    /** The name of the constant in {@link HttpStatus} depends on Spring's version. */
    private static final int CONTENT_TOO_LARGE = 413;

    private final HttpStatus status;

    private RefusedRequestException(HttpStatus status, String message) {
        super(message);
        this.status = status;
    }

    static RefusedRequestException invalid(String message) {
        return new RefusedRequestException(HttpStatus.BAD_REQUEST, message);
    }

    static RefusedRequestException tooLarge(String message) {
        return new RefusedRequestException(HttpStatus.valueOf(CONTENT_TOO_LARGE), message);
    }

    HttpStatus status() {
        return status;
    }

    /** The JSON of an {@link Answer}. */
    byte[] answer() {
        Map<String, @Nullable String> fields = new LinkedHashMap<>();
        fields.put("message", getMessage());
        fields.put("leader", null);
        return JsonText.of(fields).getBytes(StandardCharsets.UTF_8);
    }
}
