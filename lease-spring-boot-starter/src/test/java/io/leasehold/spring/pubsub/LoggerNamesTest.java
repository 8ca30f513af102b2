package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.leasehold.TestClock;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Applications configure the loggers by name, so a name stays if its class moves. */
@NullMarked
class LoggerNamesTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.leasehold.spring.pubsub");
    private final Thread thread = Thread.currentThread();

    /** Omits the entries of threads that other tests have left. */
    private final ListAppender<ILoggingEvent> events = new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
            if (thread.equals(Thread.currentThread())) {
                super.append(event);
            }
        }
    };

    @BeforeEach
    void capture() {
        events.start();
        logger.addAppender(events);
        logger.setLevel(Level.DEBUG);
    }

    @AfterEach
    void restore() {
        logger.setLevel(null);
        logger.detachAppender(events);
    }

    @Test
    void aRepeatedFailureGoesToTheContainersLoggerAtDebug() {
        FailureLog log = new FailureLog("orders", TestClock.stopped().runtime(Runnable::run));
        Exception failure = new IllegalStateException("out of tea");

        log.add("id-1", failure);
        log.add("id-1", failure);
        log.addBatch("id-1", 2, failure);
        log.addBatch("id-1", 2, failure);

        String name = PubSubListenerContainer.class.getName();
        assertThat(entries()).containsExactly("WARN " + name, "DEBUG " + name, "WARN " + name, "DEBUG " + name);
        assertThat(events.list).extracting("throwableProxy.message").containsOnly("out of tea");
    }

    @Test
    void splitBatchesDoNotUseUpTheWarningsForUnsplitOnes() {
        FailureLog log = new FailureLog("orders", TestClock.stopped().runtime(Runnable::run));
        Exception failure = new IllegalStateException("out of tea");
        List<String> ids = List.of("id-1", "id-2", "id-3", "id-4");

        ids.forEach(id -> log.addSplitBatch(id, 4, failure));
        ids.forEach(id -> log.addUnsplitBatch(id, 2, failure));
        log.flush();

        assertThat(events.list)
                .filteredOn(event -> event.getFormattedMessage().contains("The batch isn't split"))
                .map(event -> event.getLevel().toString())
                .containsExactly("WARN", "WARN", "WARN", "DEBUG");
        assertThat(events.list.get(8).getFormattedMessage())
                .containsPattern("batches with \\S+=1, unsplit batches with \\S+=1");
    }

    private List<String> entries() {
        return events.list.stream()
                .map(event -> event.getLevel() + " " + event.getLoggerName())
                .toList();
    }
}
