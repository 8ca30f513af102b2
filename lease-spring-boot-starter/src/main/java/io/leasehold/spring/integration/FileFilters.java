package io.leasehold.spring.integration;

import static io.leasehold.spring.integration.InboundEndpoint.isBuiltIn;
import static io.leasehold.spring.integration.InboundEndpoint.isFrom;

import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.file.filters.ExpressionFileListFilter;
import org.springframework.integration.file.filters.ResettableFileListFilter;
import org.springframework.integration.metadata.MetadataStore;

/** The filters of a source of local or remote files, without the composites around them. */
record FileFilters(List<Object> filters) {

    static FileFilters at(Object owner, String path) {
        return new FileFilters(flatten(PrivateFields.read(owner, path)).toList());
    }

    private static Stream<Object> flatten(@Nullable Object filter) {
        return PrivateFields.read(filter, "fileFilters") instanceof Collection<?> members
                ? members.stream().flatMap(FileFilters::flatten)
                : Stream.ofNullable(filter);
    }

    /** Whether they mark an accepted file for all instances. The stores of the package {@code metadata} are local. */
    boolean areShared() {
        return filters.stream()
                .anyMatch(filter -> PrivateFields.read(filter, "store") instanceof MetadataStore store
                        && !isFrom(store, "metadata"));
    }

    /** Whether all marks can be undone. The application's own filter may set marks, unless a shared filter does that. */
    boolean areReversible() {
        return areShared()
                || filters.stream()
                        .allMatch(filter -> filter instanceof ResettableFileListFilter
                                || (isBuiltIn(filter) && !(filter instanceof ExpressionFileListFilter)));
    }

    boolean areResettable() {
        return filters.stream().anyMatch(ResettableFileListFilter.class::isInstance);
    }

    /** Removes each queued item whose marks it has undone. The others stay queued, also after an exception. */
    void giveBack(Collection<?> queue, UnaryOperator<Object> fileOf) {
        Set<Object> returned = new HashSet<>();
        try {
            for (Object item : List.copyOf(queue)) {
                if (unmark(fileOf.apply(item))) {
                    returned.add(item);
                }
            }
        } finally {
            queue.removeIf(returned::contains);
        }
    }

    /** False if the filters know the file by another name, as they do with a symbolic link. */
    @SuppressWarnings("unchecked")
    private boolean unmark(Object file) {
        List<Boolean> removed = filters.stream()
                .filter(ResettableFileListFilter.class::isInstance)
                .map(filter -> ((ResettableFileListFilter<Object>) filter).remove(file))
                .toList();
        return removed.isEmpty() || removed.contains(true);
    }
}
