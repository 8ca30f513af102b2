package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@Component
class IndexBackfill {
    private final LeaderState state;
    private final JdbcClient jdbc;
    private final OrderIndex index;

    IndexBackfill(LeaderState state, JdbcClient jdbc, OrderIndex index) {
        this.state = state;
        this.jdbc = jdbc;
        this.index = index;
    }

    @LeaderOnly
    @Scheduled(fixedDelay = 1000)
    @Transactional
    void addNext() {
        List<Long> orders = jdbc.sql("select id from orders where id > ? order by id limit 500")
                .param(state.get("backfilled", Long.class).orElse(0L))
                .query((row, number) -> row.getLong("id"))
                .list();
        for (long order : orders) {
            index.add(order);
            state.commitValue("backfilled", order);
        }
    }
}
