package io.leasehold.spring.internal.listener;

import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.util.Collections;
import java.util.List;

/** The sources in {@code lease.accept-loss}, which may lose messages in a hand-over. */
public record AcceptedLoss(List<String> names) {

    /**
     * Refuses a source unless the application accepts its loss.
     *
     * @param source the source's names, beginning with the one to advise
     */
    public void refuse(List<String> source, String problem, String safeForm, SetupProblems problems) {
        if (Collections.disjoint(names, source)) {
            problems.add(new LeaseConfigurationException(
                    problem,
                    safeForm + " If your code acknowledges the messages itself, or their loss doesn't matter, add '"
                            + source.getFirst() + "' to lease.accept-loss."));
        }
    }
}
