package io.leasehold.spring.integration;

import io.leasehold.spring.internal.setup.PrivateFields;
import java.io.File;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Objects;
import org.springframework.integration.expression.ValueExpression;
import org.springframework.messaging.Message;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The files that a {@code FileReadingMessageSource} has queued after a scan. */
final class DirectoryBacklog implements Backlog {
    private final Object source;

    DirectoryBacklog(Object source) {
        this.source = source;
    }

    private Collection<?> queue() {
        return PrivateFields.read(source, "toBeReceived") instanceof Collection<?> queue ? queue : new ArrayList<>();
    }

    /** Spring Integration 7 queues each file together with its directory. */
    private static File fileOf(Object item) {
        return item instanceof File file ? file : (File) Objects.requireNonNull(PrivateFields.read(item, "file"));
    }

    private FileFilters filters() {
        return FileFilters.at(source, "scanner.filter");
    }

    /** Whether a scan would find the queued files again, once they are unmarked. Shared marks are always undone. */
    private boolean isReversible() {
        Object directory = PrivateFields.read(source, "directoryExpression");
        return filters().areShared()
                || (filters().areReversible()
                        && InboundEndpoint.isBuiltIn(Objects.requireNonNull(PrivateFields.read(source, "scanner")))
                        && (directory == null || directory instanceof ValueExpression));
    }

    int size() {
        return queue().size();
    }

    /** Whether a file that has failed comes again with the next scan. */
    boolean marksNothing() {
        return isReversible() && !filters().areResettable();
    }

    @Override
    public boolean hasNext() {
        return size() > 0 && !Boolean.TRUE.equals(PrivateFields.read(source, "scanEachPoll"));
    }

    @Override
    public boolean isShared() {
        return filters().areShared();
    }

    @Override
    public synchronized void giveBack() {
        if (isReversible()) {
            filters().giveBack(queue(), DirectoryBacklog::fileOf);
        }
    }

    @Override
    public boolean tryTakeBack(Message<?> message) {
        boolean takes = isReversible() && message.getPayload() instanceof File;
        if (takes) {
            ReflectionUtils.invokeMethod(
                    ClassUtils.getMethod(source.getClass(), "onFailure", Message.class), source, message);
        }
        return takes;
    }

    @Override
    public void dropStale() {
        queue().removeIf(item -> Files.notExists(fileOf(item).toPath()));
    }
}
