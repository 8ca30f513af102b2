package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.faults.FaultProxy;
import io.leasehold.spring.pubsub.PubSubFeed.BadOrders;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The set-ups whose throughput {@link PubSubBenchmark} measures. Four threads and a prefetch limit of 1,000 are the defaults. */
@NullMarked
enum OrderLoad {
    READING(OrderReceiver.CONTAINER, 4, 1000, BadOrders.NONE),
    SINGLES(OrderReceiver.CONTAINER, 4, 1000, BadOrders.NONE),
    SINGLES_32_THREADS(OrderReceiver.CONTAINER, 32, 1000, BadOrders.NONE),
    BATCHES(OrderReceiver.BATCHES, 4, 1000, BadOrders.NONE),
    BATCHES_SPLIT(OrderReceiver.SPLIT_BATCHES, 4, 1000, BadOrders.NONE),
    BATCHES_HIGH_PREFETCH(OrderReceiver.BATCHES, 4, 10_000, BadOrders.NONE),
    ONE_BAD(OrderReceiver.BATCHES, 4, 1000, BadOrders.ONE_FOREVER),
    ONE_BAD_SPLIT(OrderReceiver.SPLIT_BATCHES, 4, 1000, BadOrders.ONE_FOREVER),
    ONE_BAD_IN_1000(OrderReceiver.BATCHES, 4, 1000, BadOrders.ONE_IN_1000),
    ONE_BAD_IN_1000_SPLIT(OrderReceiver.SPLIT_BATCHES, 4, 1000, BadOrders.ONE_IN_1000),
    ONE_BAD_IN_100(OrderReceiver.BATCHES, 4, 1000, BadOrders.ONE_IN_100),
    ONE_BAD_IN_100_SPLIT(OrderReceiver.SPLIT_BATCHES, 4, 1000, BadOrders.ONE_IN_100);

    static final String PREFETCH = "spring.cloud.gcp.pubsub.subscriber.flow-control.max-outstanding-element-count=";

    /**
     * One measurement.
     *
     * @param rate good messages per second
     * @param roundTrips to the database, for each good message
     */
    record Result(double rate, double roundTrips) {}

    private final OrderReceiver receiver;
    private final int threads;
    private final int prefetch;
    private final BadOrders bad;

    OrderLoad(OrderReceiver receiver, int threads, int prefetch, BadOrders bad) {
        this.receiver = receiver;
        this.threads = threads;
        this.prefetch = prefetch;
        this.bad = bad;
    }

    Result measure(FaultProxy database) throws Exception {
        return run(receiver, database);
    }

    Result measureBaseline(FaultProxy database) throws Exception {
        return run(receiver.baseline(), database);
    }

    private Result run(OrderReceiver measured, FaultProxy database) throws Exception {
        String url = "jdbc:postgresql://127.0.0.1:" + database.port() + "/postgres?user=postgres";
        JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url));
        jdbc.execute(
                "drop table if exists orders; create table orders (number bigint primary key, text text not null)");
        boolean stores = this != READING;
        LongAdder handled = new LongAdder();
        Result result;
        try (PubSubFeed feed = new PubSubFeed(Long.MAX_VALUE, bad);
                AutoCloseable shop = measured.start(application(feed, url), store -> orders -> {
                    if (stores) {
                        store.saveAll(orders);
                    }
                    handled.add(orders.size());
                })) {
            result = sample(handled, database);
        }
        assertThat(jdbc.queryForObject("select count(*) from orders", Long.class))
                .isEqualTo(stores ? handled.sum() : 0);
        return result;
    }

    private SpringApplicationBuilder application(PubSubFeed feed, String url) {
        // Without the property, the limit is automatic.
        return OrderShop.of(feed.address(), url)
                .properties(prefetch == 1000 ? new String[0] : new String[] {PREFETCH + prefetch})
                .properties(
                        "spring.cloud.gcp.pubsub.subscriber.executor-threads=" + threads,
                        "spring.datasource.hikari.maximum-pool-size=" + (threads + 4));
    }

    /** A redelivery waits behind the prefetched messages, so the load is steady only when the fifth attempts have begun. */
    private Result sample(LongAdder handled, FaultProxy database) throws InterruptedException {
        await().atMost(Duration.ofMinutes(2)).until(() -> handled.sum() > 5L * prefetch);
        long messagesBefore = handled.sum();
        long roundTripsBefore = database.roundTrips();
        long begunNs = System.nanoTime();
        TimeUnit.SECONDS.sleep(4);
        double messages = (double) (handled.sum() - messagesBefore);
        double seconds = (System.nanoTime() - begunNs) / 1e9;
        return new Result(messages / seconds, (database.roundTrips() - roundTripsBefore) / messages);
    }
}
