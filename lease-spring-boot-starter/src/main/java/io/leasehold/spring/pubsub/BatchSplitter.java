package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.cloud.spring.pubsub.support.converter.PubSubMessageConversionException;
import io.leasehold.internal.Causes;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Recognizes the failures that the application has named as bad data, and decides where to split such a batch. Thread-safe.
 *
 * <p>It can't use the back-off's bad messages. Those have failed for any reason, and there is no back-off without a lease.
 */
final class BatchSplitter {
    private static final int REMEMBERED = 10_000;

    private final List<Class<? extends Throwable>> types = new ArrayList<>();

    /** The ids of the messages that were unreadable or have failed alone on bad data, in the order of their latest failure. */
    private final Set<String> badIds = new LinkedHashSet<>();

    synchronized void addType(Class<? extends Throwable> type) {
        types.add(type);
    }

    synchronized boolean isBadData(Throwable failure) {
        return types.stream().anyMatch(type -> Causes.include(failure, type));
    }

    synchronized void failedAlone(String id, Throwable failure) {
        if (!types.isEmpty() && (isBadData(failure) || failure instanceof PubSubMessageConversionException)) {
            badIds.remove(id);
            badIds.add(id);
            if (badIds.size() > REMEMBERED) {
                badIds.remove(badIds.iterator().next());
            }
        }
    }

    /** Cuts before and after each remembered message, or else in the middle. The batch has at least two messages. */
    synchronized List<List<BasicAcknowledgeablePubsubMessage>> split(List<BasicAcknowledgeablePubsubMessage> batch) {
        List<List<BasicAcknowledgeablePubsubMessage>> parts = new ArrayList<>();
        int start = 0;
        for (int index = 1; index < batch.size(); index++) {
            if (isRemembered(batch.get(index - 1)) || isRemembered(batch.get(index))) {
                parts.add(batch.subList(start, index));
                start = index;
            }
        }
        if (parts.isEmpty()) {
            start = batch.size() / 2;
            parts.add(batch.subList(0, start));
        }
        parts.add(batch.subList(start, batch.size()));
        return parts;
    }

    synchronized boolean isRemembered(BasicAcknowledgeablePubsubMessage delivery) {
        return badIds.contains(delivery.getPubsubMessage().getMessageId());
    }
}
