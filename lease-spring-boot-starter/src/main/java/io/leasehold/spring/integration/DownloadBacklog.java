package io.leasehold.spring.integration;

import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;

/** The files that a synchronizing source, such as SFTP's, has downloaded or has accepted for a later download. */
final class DownloadBacklog implements Backlog {
    private final Object source;
    private final DirectoryBacklog downloaded;

    DownloadBacklog(Object source) {
        this.source = source;
        this.downloaded = new DirectoryBacklog(Objects.requireNonNull(PrivateFields.read(source, "fileSource")));
    }

    private FileFilters remoteFilters() {
        return FileFilters.at(source, "synchronizer.filter");
    }

    /** Spring Integration 7 accepts a whole listing, and keeps the files beyond {@code maxFetchSize} by directory. */
    private List<Collection<?>> accepted() {
        return PrivateFields.read(source, "synchronizer.fetchCache") instanceof Map<?, ?> cache
                ? List.copyOf(cache.values()).stream()
                        .<Collection<?>>map(files -> (Collection<?>) files)
                        .toList()
                : List.of();
    }

    /** Whether no other instance would download a file again. The local directory may belong to this instance alone. */
    boolean takesFiles() {
        return remoteFilters().areShared()
                || Boolean.TRUE.equals(PrivateFields.read(source, "synchronizer.deleteRemoteFiles"));
    }

    @Override
    public boolean hasNext() {
        return downloaded.hasNext() || accepted().stream().anyMatch(files -> !files.isEmpty());
    }

    @Override
    public int marked() {
        return takesFiles() ? downloaded.size() : 0;
    }

    @Override
    public synchronized void giveBack() {
        FileFilters filters = remoteFilters();
        if (filters.areReversible()) {
            accepted().forEach(files -> filters.giveBack(files, UnaryOperator.identity()));
        }
    }

    @Override
    public void dropStale() {
        downloaded.dropStale();
    }
}
