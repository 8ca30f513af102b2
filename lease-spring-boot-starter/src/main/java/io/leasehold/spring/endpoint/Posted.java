package io.leasehold.spring.endpoint;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.OperationArgumentResolver;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;

/**
 * All arguments of a request. The actuator alone binds only those that match a parameter, and ignores the others.
 *
 * @param entries the posted fields; a null is an empty string
 * @param selected the values of the {@link Selectors}
 */
record Posted(Map<String, String> entries, Map<String, String> selected) {

    /** Lets an operation have a parameter of this type. */
    static OperationInvoker passTo(OperationInvoker invoker, Selectors selectors) {
        return context -> {
            Posted posted = new Posted(new HashMap<>(), new HashMap<>());
            context.getArguments().forEach((key, value) -> {
                if (!(Objects.requireNonNullElse(value, "") instanceof String text)) {
                    throw new InvalidEndpointRequestException(
                            "The entry " + key + " isn't a string", "Post only strings");
                }
                (selectors.contains(key) ? posted.selected : posted.entries).put(selectors.unescape(key), text);
            });
            SecurityContext security = Objects.requireNonNull(context.resolveArgument(SecurityContext.class));
            return invoker.invoke(new InvocationContext(
                    security, context.getArguments(), OperationArgumentResolver.of(Posted.class, () -> posted)));
        };
    }

    void allowOnly(String... fields) {
        List<String> known = List.of(fields);
        for (String key : entries.keySet()) {
            if (!known.contains(key)) {
                throw new IllegalArgumentException("Unknown field '" + key + "'. This request takes " + known);
            }
        }
    }

    static long epoch(@Nullable String text) {
        if (text == null || !text.matches("[1-9][0-9]{0,17}")) {
            throw new IllegalArgumentException("Name the leader's epoch, as a number");
        }
        return Long.parseLong(text);
    }
}
