package io.leasehold.spring.integration;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.aopalliance.aop.Advice;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.integration.endpoint.AbstractPollingEndpoint;

/** Reaches the private parts of a poller. */
record PollerHooks(AbstractPollingEndpoint poller) {
    private static final String EXECUTOR = "taskExecutor";

    /** Passes each whole poll to the runner. The executor's setter would make the poller count as asynchronous. */
    void aroundPolls(Consumer<Runnable> runner) {
        Executor executor =
                (Executor) Objects.requireNonNull(new DirectFieldAccessor(poller).getPropertyValue(EXECUTOR));
        if (!(executor instanceof AroundPolls)) {
            new DirectFieldAccessor(poller).setPropertyValue(EXECUTOR, new AroundPolls(runner, executor));
        }
    }

    List<Advice> adviceChain() {
        return new DirectFieldAccessor(poller).getPropertyValue("adviceChain") instanceof Collection<?> chain
                ? chain.stream().map(Advice.class::cast).toList()
                : List.of();
    }

    /** Adds the innermost advice around each receive and its message. It applies from the poller's next start. */
    void aroundMessages(Advice advice) {
        List<Advice> chain = new ArrayList<>(adviceChain());
        chain.remove(advice);
        chain.add(advice);
        poller.setAdviceChain(chain);
    }

    private record AroundPolls(Consumer<Runnable> runner, Executor executor) implements Executor {
        @Override
        public void execute(Runnable poll) {
            executor.execute(() -> runner.accept(poll));
        }
    }
}
