package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import java.time.Clock;
import java.time.LocalDate;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

@Component
class DailyReport {
    private final ReportSender sender;
    private final LeaderState state;
    private final Clock clock;

    DailyReport(ReportSender sender, LeaderState state, Clock clock) {
        this.sender = sender;
        this.state = state;
        this.clock = clock;
    }

    @LeaderOnly
    @Scheduled(fixedDelay = 60_000)
    void sendOncePerDay() {
        String today = LocalDate.now(clock).toString();
        if (!today.equals(state.get("reported").orElse(""))) {
            sender.send();
            state.commit("reported", today);
        }
    }
}
