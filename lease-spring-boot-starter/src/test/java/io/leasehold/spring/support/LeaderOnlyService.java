package io.leasehold.spring.support;

import io.leasehold.spring.LeaderOnly;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A bean whose methods no container calls. */
@NullMarked
public class LeaderOnlyService {
    @LeaderOnly
    public void call(Runnable work) {
        work.run();
    }

    @LeaderOnly
    public void store(String order) {}

    @LeaderOnly
    public Optional<String> offer(String order) {
        return Optional.of(order);
    }

    @LeaderOnly
    public void refresh() {}
}
