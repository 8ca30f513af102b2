package io.leasehold.spring.health;

import java.util.LinkedHashMap;
import java.util.Map;

/** A status and its details, independent of Spring Boot's health types, which moved in version 4. Not thread-safe. */
final class HealthReport {
    /** The names are the codes of Spring Boot's statuses. */
    enum Status {
        UP,
        UNKNOWN,
        OUT_OF_SERVICE,
        DOWN
    }

    private final Map<String, Object> details = new LinkedHashMap<>();
    private Status status = Status.UNKNOWN;

    HealthReport status(Status changed) {
        status = changed;
        return this;
    }

    HealthReport withDetail(String key, Object value) {
        details.put(key, value);
        return this;
    }

    String code() {
        return status.name();
    }

    Map<String, Object> details() {
        return details;
    }
}
