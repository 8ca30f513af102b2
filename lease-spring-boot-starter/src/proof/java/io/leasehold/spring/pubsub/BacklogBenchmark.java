package io.leasehold.spring.pubsub;

import static org.awaitility.Awaitility.await;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.pubsub.OrderShop.Order;
import io.leasehold.spring.pubsub.PubSubFeed.BadOrders;
import io.leasehold.spring.pubsub.PubSubFeed.Shape;
import io.leasehold.spring.support.BootModules;
import io.leasehold.spring.support.PubSubClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import tools.jackson.databind.json.JsonMapper;

/**
 * Measures how fast a new leader works off a backlog, from its first message to its last. Runs only when it is named:
 * {@code -Dtest=BacklogBenchmark}.
 *
 * <p>The handler only reads the JSON, so that the listener's own cost shows. All settings are the defaults, with a lease in files.
 * The baseline is a plain {@code template.subscribe}. The two alternate for 5 rounds, after 2 rounds of warm-up. The CPU time
 * includes that of the fake server.
 */
@NullMarked
class BacklogBenchmark {
    private static final int ROUNDS = Integer.getInteger("leasehold.bench.rounds", 5);
    private static final int WARM_UP_ROUNDS = 2;

    @EnableAutoConfiguration
    static class Application {}

    private record Moment(long ns, long cpuNs) {
        static Moment now() {
            return new Moment(
                    System.nanoTime(),
                    ProcessHandle.current()
                            .info()
                            .totalCpuDuration()
                            .orElseThrow()
                            .toNanos());
        }
    }

    private record Result(double rate, double cpuMicros) {}

    private record Round(Result own, Result plain) {}

    @ParameterizedTest
    @CsvSource({
        "small messages, 3000, 0, 0, false, 1",
        "a dead-letter topic, 3000, 0, 0, true, 1",
        "one key, 3000, 1, 0, false, 1",
        "one key and a dead-letter topic, 3000, 1, 0, true, 1",
        "1000 keys, 3000, 1000, 0, false, 1",
        "100 kB, 500, 0, 100000, false, 1",
        "four containers, 6000, 0, 0, false, 4"
    })
    void backlog(
            String name, int usual, int keys, int padding, boolean deadLetters, int listeners, @TempDir Path directory)
            throws IOException {
        Shape shape = new Shape(keys, padding, deadLetters);
        for (int backlog : List.of(usual, 10 * usual)) {
            List<Round> rounds = new ArrayList<>();
            for (int round = backlog == usual ? -WARM_UP_ROUNDS : 0; round < ROUNDS; round++) {
                Path lease = Files.createTempDirectory(directory, "lease");
                Round measured = new Round(
                        measure(backlog, shape, listeners, lease, true),
                        measure(backlog, shape, listeners, lease, false));
                if (round >= 0) {
                    rounds.add(measured);
                }
            }
            System.out.printf(
                    Locale.ROOT,
                    "Backlog of %d, %s: %.0f per second, plain %.0f, share %.0f %%; CPU %.0f us a message, plain %.0f%n",
                    backlog,
                    name,
                    median(rounds, round -> round.own().rate()),
                    median(rounds, round -> round.plain().rate()),
                    median(
                            rounds,
                            round -> 100 * round.own().rate() / round.plain().rate()),
                    median(rounds, round -> round.own().cpuMicros()),
                    median(rounds, round -> round.plain().cpuMicros()));
        }
    }

    private static double median(List<Round> rounds, ToDoubleFunction<Round> figure) {
        return rounds.stream().mapToDouble(figure).sorted().toArray()[rounds.size() / 2];
    }

    private static Result measure(int backlog, Shape shape, int listeners, Path lease, boolean own) throws IOException {
        AtomicLong handled = new AtomicLong();
        CompletableFuture<Moment> first = new CompletableFuture<>();
        CompletableFuture<Moment> last = new CompletableFuture<>();
        Consumer<Order> handler = _ -> {
            long count = handled.incrementAndGet();
            if (count == 1 || count == backlog) {
                (count == 1 ? first : last).complete(Moment.now());
            }
        };
        try (PubSubFeed feed = new PubSubFeed(backlog, BadOrders.NONE, shape);
                ConfigurableApplicationContext context = start(feed, lease, own ? listeners : 0, handler)) {
            List<Subscriber> plain = IntStream.range(0, own ? 0 : listeners)
                    .mapToObj(number -> subscribe(context.getBean(PubSubTemplate.class), "orders" + number, handler))
                    .toList();
            await().until(last::isDone);
            plain.forEach(subscriber -> subscriber.stopAsync().awaitTerminated());
        }
        return new Result(
                backlog * 1e9 / (double) (last.join().ns() - first.join().ns()),
                (double) (last.join().cpuNs() - first.join().cpuNs()) / 1e3 / backlog);
    }

    private static Subscriber subscribe(PubSubTemplate template, String subscription, Consumer<Order> handler) {
        return template.subscribe(subscription, message -> {
            handler.accept(JsonMapper.shared()
                    .readValue(message.getPubsubMessage().getData().toByteArray(), Order.class));
            Future<Void> unused = message.ack();
        });
    }

    private static ConfigurableApplicationContext start(
            PubSubFeed feed, Path lease, int containers, Consumer<Order> handler) {
        return new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "lease.enabled=" + (containers > 0),
                        "lease.name=orders",
                        "lease.file.path=" + lease,
                        "lease.single-host=true",
                        "spring.main.banner-mode=off",
                        BootModules.only())
                .initializers(created -> {
                    GenericApplicationContext context = (GenericApplicationContext) created;
                    PubSubClient.connect(context, feed.address());
                    IntStream.range(0, containers)
                            .mapToObj(number -> "orders" + number)
                            .forEach(name -> context.registerBean(
                                    name,
                                    PubSubListenerContainer.class,
                                    () -> new PubSubListenerContainer(
                                            context.getBean(PubSubTemplate.class),
                                            name,
                                            Order.class,
                                            handler::accept)));
                })
                .run();
    }
}
