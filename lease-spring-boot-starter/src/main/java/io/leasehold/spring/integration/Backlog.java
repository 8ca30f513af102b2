package io.leasehold.spring.integration;

import static io.leasehold.spring.integration.InboundEndpoint.isFrom;

import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.Collection;
import org.springframework.messaging.Message;

/** The items that a polled source has fetched and keeps in memory for its next receives. Thread-safe. */
interface Backlog {

    /** Chooses by package and field, because the libraries are optional and their packages differ between versions. */
    static Backlog of(Object source) {
        if (isFrom(source, "file") && PrivateFields.read(source, "scanner") != null) {
            return new DirectoryBacklog(source);
        }
        if (isFrom(source, "file") && PrivateFields.read(source, "fileSource") != null) {
            return new DownloadBacklog(source);
        }
        if (isFrom(source, "feed")) {
            return new FeedBacklog(source);
        }
        if (isFrom(source, "mail") && PrivateFields.read(source, "mailQueue") instanceof Collection<?> mails) {
            return new Mails(mails);
        }
        return () -> false;
    }

    /** Whether the next receive takes a queued item, instead of looking for new ones. */
    boolean hasNext();

    /** The number of items that can't be given back, and that no other instance would receive. */
    default int marked() {
        return 0;
    }

    /** Whether the queued items are marked for all instances, even if that can be undone. */
    default boolean isShared() {
        return marked() > 0;
    }

    /** Undoes the marks of the queued items where that is possible, so that the next leader finds them. */
    default void giveBack() {}

    /** Queues a refused item again if {@link #giveBack()} can return it. */
    default boolean tryTakeBack(Message<?> message) {
        return false;
    }

    /** Removes the items that another leader has handled. */
    default void dropStale() {}

    record Mails(Collection<?> queue) implements Backlog {
        @Override
        public boolean hasNext() {
            return !queue.isEmpty();
        }

        @Override
        public int marked() {
            return queue.size();
        }
    }
}
