package io.leasehold.spring.endpoint;

import org.springframework.http.HttpStatus;
import tools.jackson.databind.json.JsonMapper;

/** A request doesn't reach its operation. The message may quote the body, so it goes only to the client, and is never logged. */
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
        JsonMapper json = JsonMapper.shared();
        return json.writeValueAsBytes(
                json.createObjectNode().put("message", getMessage()).putNull("leader"));
    }
}
