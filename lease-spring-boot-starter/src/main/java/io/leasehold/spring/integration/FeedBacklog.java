package io.leasehold.spring.integration;

import java.util.Date;
import java.util.Objects;
import java.util.Queue;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.integration.metadata.MetadataStore;
import org.springframework.util.StringUtils;

/** The entries that a {@code FeedEntryMessageSource} has queued. Its mark is the time of the last entry that it has taken. */
final class FeedBacklog implements Backlog {
    private static final String LAST_TIME = "lastTime";

    private final Object source;

    FeedBacklog(Object source) {
        this.source = source;
    }

    private Object field(String name) {
        return Objects.requireNonNull(new DirectFieldAccessor(source).getPropertyValue(name));
    }

    private MetadataStore store() {
        return (MetadataStore) field("metadataStore");
    }

    private String key() {
        return (String) field("metadataKey");
    }

    private Queue<?> entries() {
        return (Queue<?>) field("entries");
    }

    @Override
    public boolean hasNext() {
        return !entries().isEmpty();
    }

    /** The next leader would skip the entries with the same time as the last one. It repeats the handled ones instead. */
    @Override
    public synchronized void giveBack() {
        long lastTime = (long) field(LAST_TIME);
        Object next = entries().peek();
        if (next != null && timeOf(next) == lastTime && String.valueOf(lastTime).equals(store().get(key()))) {
            store().put(key(), String.valueOf(lastTime - 1));
            new DirectFieldAccessor(source).setPropertyValue(LAST_TIME, lastTime - 1);
        }
    }

    @SuppressWarnings("JavaUtilDate")
    private static long timeOf(Object entry) {
        BeanWrapperImpl getters = new BeanWrapperImpl(entry);
        Object updated = getters.getPropertyValue("updatedDate");
        Object date = updated != null ? updated : getters.getPropertyValue("publishedDate");
        return date instanceof Date known ? known.getTime() : Long.MIN_VALUE;
    }

    /** The source itself reads its mark only when it is initialized. */
    @Override
    public void dropStale() {
        String stored = store().get(key());
        if (StringUtils.hasText(stored) && Long.parseLong(stored) != (long) field(LAST_TIME)) {
            entries().clear();
            new DirectFieldAccessor(source).setPropertyValue(LAST_TIME, Long.parseLong(stored));
        }
    }
}
