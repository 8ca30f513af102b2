package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

@NullMarked
@Component
class ParallelImport {
    private final OrderImporter importer;
    private final Executor executor;

    ParallelImport(OrderImporter importer, Executor executor) {
        this.importer = importer;
        this.executor = executor;
    }

    @LeaderOnly
    @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
    void run() {
        CompletableFuture.allOf(
                        CompletableFuture.runAsync(() -> importer.load("east"), executor),
                        CompletableFuture.runAsync(() -> importer.load("west"), executor))
                .join();
    }
}
