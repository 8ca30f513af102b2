package io.leasehold.spring.simulation;

import io.leasehold.spring.support.Bystanders;
import java.util.Set;
import java.util.stream.IntStream;

/** What the manual allows the events to cost the bystanders. */
record BystanderLimits(History history, Outcomes outcomes, Operator operator) implements Bystanders.Limits {

    @Override
    public int maxPause() {
        return Checker.MAX_OFFER + 2 * BystanderWork.CRON_PERIOD;
    }

    @Override
    public int maxRequest() {
        return 1;
    }

    @Override
    public boolean mayPause(int time) {
        return IntStream.rangeClosed(time - Checker.MAX_VACANCY + Checker.MAX_OFFER, time)
                        .anyMatch(outcomes::beginsExpiry)
                || operator.mayBePaused(Work.BYSTANDERS, time, time)
                || (!history.isLed(Work.BYSTANDERS, time) && outcomes.drains(Work.MAIN, time));
    }

    @Override
    public boolean wasFrozen(int from, int to) {
        return history.during(Set.of(Choice.FREEZE), from, to);
    }

    @Override
    public boolean mayOverlap(Object instance, int from, int to) {
        return outcomes.mayOutliveItsTerm(from, to);
    }
}
