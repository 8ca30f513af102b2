package io.leasehold.spring.transaction;

import io.leasehold.spring.internal.setup.MethodCalls;
import io.leasehold.spring.internal.setup.MethodCalls.Call;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.spring.transaction.Singletons.Named;
import io.leasehold.state.LeaderState;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;

/**
 * Refuses a job that commits a checkpoint in a transaction without Spring's synchronization, which the managers of JMS,
 * RabbitMQ and Kafka turn off by default. Such a checkpoint is written at once, and survives a rollback.
 *
 * <p>It finds only a commit in the job's own class. A listener isn't refused, because a rollback redelivers its message.
 */
record EarlyCheckpoints(ConfigurableListableBeanFactory beans) implements SetupCheck {

    @Override
    public void check(SetupProblems problems) {
        Singletons<TransactionManager> managers = Singletons.of(TransactionManager.class, beans);
        TransactionalMethods methods = new TransactionalMethods(beans);
        if (managers.existing().stream().allMatch(EarlyCheckpoints::synchronizes) || !methods.areIntercepted()) {
            return;
        }
        methods.ofLeader(
                        List.of(beans.getBeanDefinitionNames()),
                        qualifier -> isUnsynchronized(managers, qualifier),
                        method -> isScheduled(method) && asksForTransaction(method) && commits(method, new HashSet<>()))
                .forEach(job -> problems.add(new LeaseConfigurationException(
                        "The job " + job
                                + " commits a checkpoint in a transaction that its manager doesn't synchronize with"
                                + " the thread. The checkpoint would survive a rollback, so the discarded work would be lost.",
                        "Remove @Transactional, do the work in a TransactionTemplate of that manager, and commit the"
                                + " checkpoint after that transaction.")));
    }

    /** False in case of doubt about which manager the method gets. */
    private static boolean isUnsynchronized(Singletons<TransactionManager> managers, String qualifier) {
        List<Named<TransactionManager>> candidates = managers.existing().stream()
                .filter(manager -> qualifier.isEmpty() ? managers.lazy().isEmpty() : qualifier.equals(manager.name()))
                .toList();
        return !candidates.isEmpty() && candidates.stream().noneMatch(EarlyCheckpoints::synchronizes);
    }

    private static boolean synchronizes(Named<TransactionManager> manager) {
        return !(manager.bean() instanceof AbstractPlatformTransactionManager platform)
                || ManagerCheck.synchronizes(platform);
    }

    private static boolean isScheduled(Method method) {
        return !AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class)
                .isEmpty();
    }

    /** A job that only inherits the annotation of its class may send nothing in that transaction. */
    private static boolean asksForTransaction(Method method) {
        return AnnotatedElementUtils.hasAnnotation(method, Transactional.class);
    }

    /** Follows the method's lambdas, and its calls within its class. */
    private static boolean commits(Method method, Set<Method> visited) {
        return visited.add(method)
                && MethodCalls.in(method).stream()
                        .anyMatch(call -> isCommit(call)
                                || (call.owner() == method.getDeclaringClass() && commits(call.method(), visited)));
    }

    private static boolean isCommit(Call call) {
        return call.owner() == LeaderState.class && call.method().getName().matches("commit.*|remove");
    }
}
