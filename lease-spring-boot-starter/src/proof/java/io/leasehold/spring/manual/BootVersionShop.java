package io.leasehold.spring.manual;

import com.google.api.gax.core.NoCredentialsProvider;
import com.google.cloud.spring.core.GcpEnvironment;
import com.google.cloud.spring.core.GcpEnvironmentProvider;
import io.leasehold.spring.LeaderOnly;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.EnableScheduling;

/** The README's examples, a stream and a RabbitMQ listener. The table {@code handled} shows which instance got an event or a message. */
@EnableAutoConfiguration
@EnableScheduling
@Import({OrderReader.class, OrderStream.class, OrderListener.class, BootVersionShop.Payments.class})
class BootVersionShop {
    /** The number of the feed's latest order. */
    static final AtomicLong ORDERS = new AtomicLong();

    @Bean
    OrderFeed orderFeed() {
        return last -> LongStream.rangeClosed(last + 1, ORDERS.get())
                .mapToObj(number -> new Order(number, "tea"))
                .toList();
    }

    @Bean
    EventFeed eventFeed() {
        return position -> new NextEvent(position.map(Long::parseLong).orElse(0L) + 1);
    }

    @Bean
    OrderService orderService(JdbcClient jdbc, @Value("${shop.instance}") String instance) {
        return text -> jdbc.sql("insert into handled values (?)")
                .param(instance + " " + text)
                .update();
    }

    @Bean
    Queue paymentQueue() {
        return new Queue("payments");
    }

    /** With this bean and the next, Google's client looks for no metadata server. */
    @Bean
    NoCredentialsProvider googleCredentials() {
        return NoCredentialsProvider.create();
    }

    @Bean
    GcpEnvironmentProvider gcpEnvironmentProvider() {
        return () -> GcpEnvironment.UNKNOWN;
    }

    static class Payments {
        private final OrderService orders;

        Payments(OrderService orders) {
            this.orders = orders;
        }

        @LeaderOnly
        @RabbitListener(id = "payments", queues = "payments")
        void receive(String payment) {
            orders.process(payment);
        }
    }

    /** Sends one event, and then blocks until it is closed. */
    private static final class NextEvent implements EventFeed.Connection {
        private final CountDownLatch closed = new CountDownLatch(1);
        private final long number;
        private boolean sent;

        NextEvent(long number) {
            this.number = number;
        }

        @Override
        public EventFeed.Event next() throws IOException {
            if (!sent) {
                sent = true;
                return new EventFeed.Event(Long.toString(number), "event-" + number);
            }
            try {
                closed.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            throw new InterruptedIOException("closed");
        }

        @Override
        public void close() {
            closed.countDown();
        }
    }
}
