package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.protobuf.ByteString;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.TestClock;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import tools.jackson.databind.json.JsonMapper;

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

    /** Jackson 2 refuses a text in the list, and Jackson 3 skips the list. */
    static final class Basket {
        private final List<Integer> items = new ArrayList<>();

        @JsonSerialize
        public List<Integer> getItems() {
            return items;
        }
    }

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
    void theJsonReadersKeepTheirLoggers() {
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerSingleton("older", new ObjectMapper());
        beans.registerSingleton("newer", new JsonMapper());
        ByteString data = ByteString.copyFromUtf8("{\"items\":[\"tea\"]}");

        Payloads.of(Basket.class, mock(PubSubTemplate.class), beans)
                .read(PubsubMessage.newBuilder().setData(data).build());

        assertThat(entries())
                .containsExactly(
                        "WARN io.leasehold.spring.pubsub.JsonReaders", "DEBUG io.leasehold.spring.pubsub.LostElements");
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
