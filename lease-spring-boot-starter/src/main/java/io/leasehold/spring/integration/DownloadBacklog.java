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

    private int size() {
        return downloaded.size()
                + accepted().stream().mapToInt(Collection::size).sum();
    }

    /** The local directory may belong to this instance alone. */
    @Override
    public int marked() {
        boolean isTaken = remoteFilters().areShared()
                || Boolean.TRUE.equals(PrivateFields.read(source, "synchronizer.deleteRemoteFiles"));
        return isTaken ? downloaded.size() : downloaded.marked();
    }

    /** The next leader may download and handle the same files, which would make these copies stale. */
    @Override
    public boolean isInDoubt() {
        return remoteFilters().areReversible() ? downloaded.size() > marked() : size() > marked();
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
