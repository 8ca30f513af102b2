package io.leasehold.spring.integration;

import static io.leasehold.spring.integration.InboundEndpoint.isFrom;

import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.Collection;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.metadata.MetadataStore;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Recognizes the polled sources that mark an item for all instances before it is handled, so that a refusal loses it. */
final class SharedMarks {
    private SharedMarks() {}

    /** Call it on the poll's thread. False if the source's behaviour isn't known. */
    static boolean areSetBy(Object source) {
        if (isFrom(source, "jdbc")) {
            return PrivateFields.read(source, "updateSql") != null
                    && !TransactionSynchronizationManager.isActualTransactionActive();
        }
        if (isFrom(source, "file")) {
            return Stream.of("scanner.filter", "synchronizer.filter", "filter")
                    .anyMatch(path -> isShared(PrivateFields.read(source, path)));
        }
        return isFrom(source, "mail");
    }

    /** Whether the next receive takes an item from the source's queue, instead of fetching new items. */
    static boolean isNextQueuedIn(Object source) {
        return !Boolean.TRUE.equals(PrivateFields.read(source, "scanEachPoll"))
                && Stream.of("toBeReceived", "fileSource.toBeReceived", "synchronizer.fetchCache", "mailQueue")
                        .anyMatch(path -> hasItems(PrivateFields.read(source, path)));
    }

    private static boolean hasItems(@Nullable Object queue) {
        return switch (queue) {
            case Collection<?> items -> !items.isEmpty();
            case Map<?, ?> byDirectory -> !byDirectory.isEmpty();
            case null, default -> false;
        };
    }

    private static boolean isShared(@Nullable Object filter) {
        if (PrivateFields.read(filter, "fileFilters") instanceof Collection<?> filters) {
            return filters.stream().anyMatch(SharedMarks::isShared);
        }
        // The stores of that package keep their entries in memory or in a local file.
        return PrivateFields.read(filter, "store") instanceof MetadataStore store && !isFrom(store, "metadata");
    }
}
