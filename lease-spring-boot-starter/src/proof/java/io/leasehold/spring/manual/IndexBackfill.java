package io.leasehold.spring.manual;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

@Component
class IndexBackfill {
    private final LeaderLease lease;
    private final TransactionTemplate transactions;
    private final JdbcClient jdbc;
    private final OrderIndex index;

    IndexBackfill(LeaderLease lease, TransactionTemplate transactions, JdbcClient jdbc, OrderIndex index) {
        this.lease = lease;
        this.transactions = transactions;
        this.jdbc = jdbc;
        this.index = index;
    }

    @LeaderOnly(catchUp = "7d")
    @Scheduled(initialDelay = 0)
    void run() {
        Lease term = lease.current().orElseThrow();
        while (Boolean.TRUE.equals(transactions.execute(status -> addNext(term.state())))) {
            if (term.isSurrendering()) {
                throw new NotHolderException("The next leader continues the backfill");
            }
        }
    }

    private boolean addNext(LeaderState state) {
        List<Long> orders = jdbc.sql("select id from orders where id > ? order by id limit 100")
                .param(state.get("backfilled", Long.class).orElse(0L))
                .query((row, number) -> row.getLong("id"))
                .list();
        for (long order : orders) {
            index.add(order);
            state.commitValue("backfilled", order);
        }
        return !orders.isEmpty();
    }
}
