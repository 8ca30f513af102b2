package io.leasehold.spring.integration;

import java.util.Collection;
import java.util.Date;
import java.util.Objects;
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

    /** The next leader skips the entries that have the same time as the last one. */
    @Override
    public int marked() {
        long lastTime = (long) field(LAST_TIME);
        return (int) ((Collection<?>) field("entries"))
                .stream().takeWhile(entry -> timeOf(entry) <= lastTime).count();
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
        String stored = ((MetadataStore) field("metadataStore")).get((String) field("metadataKey"));
        if (StringUtils.hasText(stored) && Long.parseLong(stored) != (long) field(LAST_TIME)) {
            ((Collection<?>) field("entries")).clear();
            new DirectFieldAccessor(source).setPropertyValue(LAST_TIME, Long.parseLong(stored));
        }
    }
}
