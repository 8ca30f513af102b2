package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

@Component
class TenantReports {
    private static final Logger LOG = LoggerFactory.getLogger(TenantReports.class);

    record Schedule(String tenant, String cron, String zone, OffsetDateTime nextRun) {
        OffsetDateTime after(OffsetDateTime time) {
            ZoneId id = ZoneId.of(zone);
            LocalDateTime local = time.atZoneSameInstant(id).toLocalDateTime();
            return Objects.requireNonNull(CronExpression.parse(cron).next(local))
                    .atZone(id)
                    .withLaterOffsetAtOverlap()
                    .toOffsetDateTime();
        }
    }

    private final JdbcClient jdbc;
    private final TransactionTemplate transactions;
    private final TenantMailer mailer;

    TenantReports(JdbcClient jdbc, TransactionTemplate transactions, TenantMailer mailer) {
        this.jdbc = jdbc;
        this.transactions = transactions;
        this.mailer = mailer;
    }

    @LeaderOnly
    @Scheduled(fixedDelay = 1000)
    void sendDue() {
        List<Schedule> due = jdbc.sql("select * from report_schedule where next_run <= ? order by next_run limit 100")
                .param(OffsetDateTime.now(ZoneOffset.UTC))
                .query(Schedule.class)
                .list();
        for (Schedule schedule : due) {
            OffsetDateTime now = OffsetDateTime.now(ZoneOffset.UTC);
            try {
                OffsetDateTime next = schedule.after(now);
                transactions.executeWithoutResult(status -> {
                    mailer.sendReport(schedule.tenant());
                    move(schedule, next);
                });
            } catch (RuntimeException e) {
                LOG.error("The report for {} has failed", schedule.tenant(), e);
                transactions.executeWithoutResult(status -> move(schedule, now.plusMinutes(5)));
            }
        }
    }

    private void move(Schedule schedule, OffsetDateTime next) {
        jdbc.sql("update report_schedule set next_run = ? where tenant = ? and next_run = ?")
                .params(next, schedule.tenant(), schedule.nextRun())
                .update();
    }
}
