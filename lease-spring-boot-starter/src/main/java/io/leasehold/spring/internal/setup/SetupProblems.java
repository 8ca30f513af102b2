package io.leasehold.spring.internal.setup;

import io.leasehold.internal.Causes;
import io.leasehold.store.LeaseConfigurationException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Collects the reasons to refuse a set-up, so that one failed start reports them together. There are two rounds. The
 * first ends before any store is opened, and has the properties. The second ends in the first lifecycle phase, before
 * any lease is claimed or container started, and has the beans and the stores. After that, a problem is thrown at once.
 * Thread-safe.
 *
 * <p>Code that adds a problem goes on afterwards, so it must leave nothing unguarded.
 */
public final class SetupProblems implements DisposableBean {
    private static final Logger LOG = LoggerFactory.getLogger(SetupProblems.class);

    /** By message, because a search may be repeated, and leases may share a property. */
    private final Map<String, LeaseConfigurationException> found = new LinkedHashMap<>();

    private @Nullable SetupProblems ofProperties;
    private boolean closed;
    private boolean thrown;

    /** The context's own collector. A context without one has no rounds, so it gets one that throws at once. */
    public static SetupProblems of(ListableBeanFactory beans) {
        String[] names = beans.getBeanNamesForType(SetupProblems.class, false, false);
        if (names.length > 0) {
            return beans.getBean(names[0], SetupProblems.class);
        }
        SetupProblems immediate = new SetupProblems();
        immediate.close();
        return immediate;
    }

    /** The first round. It is separate, because the context may create some beans before it binds the properties. */
    public synchronized SetupProblems ofProperties() {
        if (closed) {
            return this;
        }
        if (ofProperties == null) {
            ofProperties = new SetupProblems();
        }
        return ofProperties;
    }

    /** Adds a problem, and those that it has suppressed. */
    public synchronized void add(LeaseConfigurationException problem) {
        if (closed) {
            throw problem;
        }
        if (!(problem instanceof Several)) {
            found.putIfAbsent(problem.problem() + " " + problem.action(), problem);
        }
        for (Throwable suppressed : problem.getSuppressed()) {
            if (suppressed instanceof LeaseConfigurationException further) {
                add(further);
            }
        }
    }

    /** Runs a check, and adds the problem that it throws. */
    public void collect(Runnable check) {
        Boolean unused = attempt(() -> {
            check.run();
            return true;
        });
    }

    /** Returns the step's result, or null if the step was refused. The refusal may be the cause of a bean's failure. */
    public <T> @Nullable T attempt(Supplier<T> step) {
        try {
            return step.get();
        } catch (RuntimeException e) {
            for (Throwable cause : Causes.of(e)) {
                if (cause instanceof LeaseConfigurationException problem) {
                    add(problem);
                    return null;
                }
            }
            throw e;
        }
    }

    public synchronized List<LeaseConfigurationException> all() {
        return List.copyOf(found.values());
    }

    public synchronized void throwIfAny() {
        List<LeaseConfigurationException> all = all();
        if (!all.isEmpty()) {
            thrown = true;
            throw all.size() == 1 ? all.get(0) : new Several(all);
        }
    }

    /** Ends the round. */
    public synchronized void close() {
        closed = true;
        throwIfAny();
    }

    public synchronized boolean isClosed() {
        return closed;
    }

    /** Another failure may have ended the start before the round's end, possibly as a consequence of these problems. */
    @Override
    public synchronized void destroy() {
        if (!thrown) {
            found.keySet().forEach(problem -> LOG.error("The set-up has a further problem: {}", problem));
        }
        if (ofProperties != null) {
            ofProperties.destroy();
        }
    }

    private static final class Several extends LeaseConfigurationException {
        private static final long serialVersionUID = 1L;

        Several(List<LeaseConfigurationException> problems) {
            super("Leasehold has found " + problems.size() + " problems in the application's set-up.", list(problems));
            problems.forEach(this::addSuppressed);
        }

        /** Problems with the same remedy, such as two missing tables, share it. */
        private static String list(List<LeaseConfigurationException> problems) {
            Map<String, String> byRemedy = problems.stream()
                    .collect(Collectors.toMap(
                            LeaseConfigurationException::action,
                            LeaseConfigurationException::problem,
                            (first, second) -> first + "\n" + second,
                            LinkedHashMap::new));
            StringBuilder text = new StringBuilder("Fix each of them.");
            byRemedy.forEach((remedy, causes) -> text.append("\n\n" + causes + "\nRemedy: " + remedy));
            return text.toString();
        }
    }
}
