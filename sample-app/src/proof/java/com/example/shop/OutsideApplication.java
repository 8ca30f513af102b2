package com.example.shop;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Counts its starts in a checkpoint, and exits. {@code .ci/rehearse-release} builds it on the deployed files. */
@NullMarked
@EnableScheduling
@SpringBootApplication
public class OutsideApplication {
    private static final CompletableFuture<Long> STARTS = new CompletableFuture<>();

    private final LeaderState state;

    OutsideApplication(LeaderState state) {
        this.state = state;
    }

    public static void main(String[] arguments) throws Exception {
        try (ConfigurableApplicationContext context = SpringApplication.run(OutsideApplication.class, arguments)) {
            System.out.println("Start number " + STARTS.get(2, TimeUnit.MINUTES));
        }
    }

    @LeaderOnly
    @Scheduled(fixedDelay = 100)
    void countTheStart() {
        if (!STARTS.isDone()) {
            long starts = state.get("starts", Long.class).orElse(0L) + 1;
            state.commitValue("starts", starts);
            STARTS.complete(starts);
        }
    }
}
