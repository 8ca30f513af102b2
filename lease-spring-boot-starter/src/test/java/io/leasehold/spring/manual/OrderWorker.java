package io.leasehold.spring.manual;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.SurrenderReason;
import io.leasehold.file.FileStores;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.slf4j.LoggerFactory;

class OrderWorker implements LeaseListener {
    private final LeaderLease lease;
    private final OrderFeed feed;
    private final OrderService orders;
    private CompletableFuture<?> work = CompletableFuture.completedFuture(null);

    OrderWorker(LeaderLease lease, OrderFeed feed, OrderService orders) {
        this.lease = lease;
        this.feed = feed;
        this.orders = orders;
    }

    static LeaderLease start(Path directory, OrderFeed feed, OrderService orders) {
        LeaderLease lease = new LeaderLease(
                LeaseSettings.builder("orders").build(),
                FileStores.lease(directory, "orders", FileStores.Options.DEFAULTS),
                FileStores.state(directory.resolve("state"), "orders", FileStores.Options.DEFAULTS));
        lease.addListener(new OrderWorker(lease, feed, orders));
        lease.start();
        return lease;
    }

    @Override
    public void onAcquired(Lease term) {
        work = CompletableFuture.runAsync(() -> read(term), task -> new Thread(task, "orders").start());
    }

    @Override
    public void onSurrendered(Lease term, SurrenderReason reason) {
        work.join();
    }

    private void read(Lease term) {
        try {
            while (!term.isSurrendering()) {
                long last = term.state().get("last", Long.class).orElse(0L);
                for (Order order : feed.ordersAfter(last)) {
                    if (term.isSurrendering()) {
                        return;
                    }
                    orders.process(order.text());
                    term.state().commitValue("last", order.number());
                }
            }
        } catch (RuntimeException e) {
            LoggerFactory.getLogger(OrderWorker.class).warn("Can't read orders; stepping down", e);
            lease.stepDown();
        }
    }
}
