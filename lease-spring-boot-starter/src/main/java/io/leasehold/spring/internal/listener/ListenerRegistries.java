package io.leasehold.spring.internal.listener;

import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads Spring's registries of annotated listeners, which have no common interface. */
public final class ListenerRegistries {
    private ListenerRegistries() {}

    /** The containers with their ids. Omits a container that the application unregisters meanwhile. */
    public static <C> Stream<Map.Entry<String, C>> containers(Set<String> ids, Function<String, @Nullable C> lookup) {
        return ids.stream().flatMap(id -> Stream.ofNullable(lookup.apply(id)).map(found -> Map.entry(id, found)));
    }
}
