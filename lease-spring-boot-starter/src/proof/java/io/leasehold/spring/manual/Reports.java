package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@NullMarked
@Component
class Reports {
    private final ReportWriter writer;
    private final LeaderState state;

    Reports(ReportWriter writer, @Qualifier("reports") LeaderState state) {
        this.writer = writer;
        this.state = state;
    }

    @LeaderOnly(value = "reports", longRunning = true, catchUp = "6h")
    @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
    @Transactional
    void send() {
        long last = state.get("last-report", Long.class).orElse(0L);
        state.commitValue("last-report", writer.writeAfter(last));
    }
}
