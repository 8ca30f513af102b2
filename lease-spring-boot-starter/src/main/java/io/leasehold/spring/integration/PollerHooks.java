package io.leasehold.spring.integration;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.aopalliance.aop.Advice;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.integration.endpoint.AbstractPollingEndpoint;
import org.springframework.integration.util.ErrorHandlingTaskExecutor;
import org.springframework.util.ErrorHandler;
import org.springframework.util.ReflectionUtils;

/** Reaches the private parts of a poller. */
record PollerHooks(AbstractPollingEndpoint poller) {
    private static final String EXECUTOR = "taskExecutor";

    private Object field(String path) {
        return Objects.requireNonNull(new DirectFieldAccessor(poller).getPropertyValue(path));
    }

    /** Passes each whole poll to the runner. The executor's setter would make the poller count as asynchronous. */
    void aroundPolls(Consumer<Runnable> runner) {
        Executor executor = (Executor) field(EXECUTOR);
        if (!(executor instanceof AroundPolls)) {
            new DirectFieldAccessor(poller).setPropertyValue(EXECUTOR, new AroundPolls(runner, executor));
        }
    }

    /** Adds the innermost advice around each receive and its message. It applies from the poller's next start. */
    void aroundMessages(Advice advice) {
        List<Advice> chain = new ArrayList<>();
        if (new DirectFieldAccessor(poller).getPropertyValue("adviceChain") instanceof Collection<?> existing) {
            existing.forEach(each -> chain.add((Advice) each));
        }
        chain.remove(advice);
        chain.add(advice);
        poller.setAdviceChain(chain);
    }

    /** Receives and handles one message on this thread, with the poller's advice chain and error handler. */
    void pollOnce() {
        Method poll =
                Objects.requireNonNull(ReflectionUtils.findMethod(AbstractPollingEndpoint.class, "pollForMessage"));
        ReflectionUtils.makeAccessible(poll);
        Executor own = field(EXECUTOR) instanceof AroundPolls around ? around.executor() : (Executor) field(EXECUTOR);
        Object errors = Objects.requireNonNull(new DirectFieldAccessor(own).getPropertyValue("errorHandler"));
        new ErrorHandlingTaskExecutor(Runnable::run, (ErrorHandler) errors)
                .execute(() -> ReflectionUtils.invokeMethod(poll, poller));
    }

    private record AroundPolls(Consumer<Runnable> runner, Executor executor) implements Executor {
        @Override
        public void execute(Runnable poll) {
            executor.execute(() -> runner.accept(poll));
        }
    }
}
