package io.leasehold.spring.support;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;

import io.leasehold.spring.LeaderOnly;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A bean whose methods no container calls. */
@NullMarked
public class LeaderOnlyService {
    @LeaderOnly(onStandby = THROW)
    public void call(Runnable work) {
        work.run();
    }

    @LeaderOnly(onStandby = THROW)
    public void store(String order) {}

    @LeaderOnly
    public Optional<String> offer(String order) {
        return Optional.of(order);
    }

    @LeaderOnly(onStandby = SKIP)
    public void refresh() {}

    @LeaderOnly(onStandby = SKIP)
    public void tick(Runnable work) {
        work.run();
    }
}
