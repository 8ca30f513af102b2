package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ScheduledTime;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@Component
class DailyReport {
    private final ReportSender sender;

    DailyReport(ReportSender sender) {
        this.sender = sender;
    }

    @LeaderOnly(catchUp = "6h")
    @Scheduled(cron = "0 0 22 * * *", zone = "UTC")
    @Transactional
    void send() {
        Instant time = ScheduledTime.current().orElseGet(Instant::now);
        sender.send(LocalDate.ofInstant(time, ZoneOffset.UTC));
    }
}
