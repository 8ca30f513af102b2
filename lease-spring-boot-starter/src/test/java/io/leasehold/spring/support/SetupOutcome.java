package io.leasehold.spring.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.store.LeaseConfigurationException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.NestedExceptionUtils;

/** Ends a start after the checks of the set-up, so that no container looks for its broker. */
@NullMarked
public final class SetupOutcome {
    private SetupOutcome() {}

    /** Each problem with its remedy. Empty if the application would have started. */
    public static List<String> problemsOf(ApplicationContextRunner runner) {
        LeaseConfigurationException end = new LeaseConfigurationException("The test ends the start.", "None.");
        List<Throwable> problems = new ArrayList<>();
        runner.withBean("end", SetupCheck.class, () -> found -> found.add(end)).run(context -> {
            assertThat(context).getFailure().hasStackTraceContaining(end.problem());
            Throwable failure = Objects.requireNonNull(context.getStartupFailure());
            Throwable several = NestedExceptionUtils.getMostSpecificCause(failure);
            problems.addAll(List.of(several.getSuppressed()));
        });
        problems.remove(end);
        return problems.stream().map(Throwable::getMessage).toList();
    }
}
