package io.leasehold.spring.simulation;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ScheduledTime;
import io.leasehold.spring.support.Bystanders;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The healthy work that {@link Bystanders} checks. No event is aimed at it. */
class BystanderWork {

    static final int CRON_PERIOD = 10;
    static final int REQUEST_PERIOD = 40;

    /** Longer than a ttl after the drain timeout, and than {@code lease.stuck-after}. */
    private static final int MAILING = 110;

    private final Instance instance;
    private final Bystanders bystanders;

    BystanderWork(Instance instance) {
        this.instance = instance;
        this.bystanders = instance.world.bystanders;
    }

    @LeaderOnly(Work.MAIN)
    @Scheduled(cron = "*/" + CRON_PERIOD + " * * * * *")
    public void poll() {
        bystanders.cronRuns();
    }

    @LeaderOnly(value = Work.MAIN, catchUp = "1h", stuckAfter = "3m")
    @Scheduled(cron = "50 */6 * * * *")
    public void mail() throws InterruptedException {
        if (ScheduledTime.current().isPresent() && !instance.isGone()) {
            instance.world.history.note(instance + " begins the mailing");
            Bystanders.Activity run = bystanders.longJobBegins(instance);
            try {
                instance.sleep("mailing", MAILING);
            } finally {
                run.end();
                instance.world.history.note(instance + " ends the mailing");
            }
        }
    }

    /** Uses the pool, and calls the long job if it is in a transaction. */
    public void serveRequest() {
        Bystanders.Activity request = bystanders.requestBegins(instance);
        try {
            instance.context.getBean(Worker.Services.class).inTransaction(() -> {
                instance.context.getBean(Platform.Rows.class).add("request");
                try {
                    if (TransactionSynchronizationManager.isActualTransactionActive()) {
                        instance.context.getBean(BystanderWork.class).mail();
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
        } finally {
            request.end();
        }
    }
}
