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
        if (isFrom(source, "file") && PrivateFields.read(source, "synchronizer") != null) {
            return new DownloadBacklog(source);
        }
        if (isFrom(source, "feed")) {
            return new FeedBacklog(source);
        }
        if (isFrom(source, "mail") && PrivateFields.read(source, "mailQueue") instanceof Collection<?> mails) {
            return mails::size;
        }
        return () -> 0;
    }

    /** The number of items that no other instance would receive. */
    int marked();

    /** Whether it has items that can't be given back, and that other instances may or may not receive. */
    default boolean isInDoubt() {
        return false;
    }

    /** Removes the items whose marks can be undone, so that the next leader finds them. */
    default void giveBack() {}

    /** Queues a refused item again if {@link #giveBack()} can return it. */
    default boolean tryTakeBack(Message<?> message) {
        return false;
    }

    /** Removes the items that another leader has handled. */
    default void dropStale() {}
}
