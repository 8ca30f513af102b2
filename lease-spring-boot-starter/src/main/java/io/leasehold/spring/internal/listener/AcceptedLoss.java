package io.leasehold.spring.internal.listener;

import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.util.Collections;
import java.util.List;
import org.springframework.context.ApplicationContext;

/** The sources in {@code lease.accept-loss}, which may lose messages in a hand-over. */
public record AcceptedLoss(List<String> names, ApplicationContext context) implements SetupCheck {

    /**
     * Refuses a source unless the application accepts its loss.
     *
     * @param source the source's names, beginning with the one to advise
     */
    public void refuse(List<String> source, String problem, String safeForm, SetupProblems problems) {
        if (Collections.disjoint(names, source)) {
            problems.add(new LeaseConfigurationException(
                    problem,
                    safeForm + " If you accept the loss instead, add '" + source.getFirst()
                            + "' to lease.accept-loss."));
        }
    }

    @Override
    public void check(SetupProblems problems) {
        for (String name : names) {
            List<String> following = context.getBean(NamedListeners.class).following();
            if (!following.contains(name) && !context.containsBean(name)) {
                problems.add(new LeaseConfigurationException(
                        "lease.accept-loss names '" + name + "', but no source has that name. These listeners follow a"
                                + " lease: " + following + ".",
                        "Correct or remove the name. The property has no wildcard."));
            }
        }
    }
}
