package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.config.TransactionManagementConfigUtils;
import org.springframework.transaction.interceptor.RollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;

/**
 * Refuses a bean's transactional job with {@code catchUp} if no rule covers a checked exception that it declares. Spring would
 * commit half a run, which then counts as completed. Only the application knows whether that is right. Requires spring-tx.
 */
record RollbackRules(ConfigurableListableBeanFactory beans, Object bean) {
    private static final String JAKARTA_TRANSACTIONAL = "jakarta.transaction.Transactional";
    private static final Set<Integer> BEGINNING = Set.of(
            TransactionDefinition.PROPAGATION_REQUIRED,
            TransactionDefinition.PROPAGATION_REQUIRES_NEW,
            TransactionDefinition.PROPAGATION_NESTED);

    void check(Predicate<LeaderOnlyMethod> catchesUp, SetupProblems problems) {
        for (LeaderOnlyMethod job : LeaderOnlyMethod.allOf(AopProxyUtils.ultimateTargetClass(bean))) {
            List<Class<?>> uncovered = job.isScheduled() ? uncoveredExceptionsOf(job) : List.of();
            if (!uncovered.isEmpty() && catchesUp.test(job)) {
                problems.add(refusal(job, uncovered));
            }
        }
    }

    private List<Class<?>> uncoveredExceptionsOf(LeaderOnlyMethod job) {
        return Stream.of(job.method().getExceptionTypes())
                .filter(type -> !RuntimeException.class.isAssignableFrom(type) && !Error.class.isAssignableFrom(type))
                // Spring's own rule for all exceptions is one for Exception.
                .<Class<?>>map(type -> type == Throwable.class ? Exception.class : type)
                .filter(type -> transactionsOf(job).anyMatch(transaction -> !covers(transaction, job, type)))
                .distinct()
                .toList();
    }

    /** Asks the interceptors themselves, because their sources have the application's global rules. */
    private Stream<TransactionAttribute> transactionsOf(LeaderOnlyMethod job) {
        Stream<Object> ofProxies =
                advisorsOf(bean).filter(advisor -> applies(advisor, job)).map(Advisor::getAdvice);
        Stream<Object> woven = Stream.of(
                        TransactionManagementConfigUtils.TRANSACTION_ASPECT_BEAN_NAME,
                        TransactionManagementConfigUtils.JTA_TRANSACTION_ASPECT_BEAN_NAME)
                .flatMap(name -> Stream.ofNullable(beans.getSingleton(name)));
        return Stream.concat(ofProxies, woven)
                .filter(TransactionAspectSupport.class::isInstance)
                .flatMap(advice ->
                        Stream.ofNullable(((TransactionAspectSupport) advice).getTransactionAttributeSource()))
                .flatMap(source -> Stream.ofNullable(source.getTransactionAttribute(job.method(), job.type())))
                .filter(transaction ->
                        !transaction.isReadOnly() && BEGINNING.contains(transaction.getPropagationBehavior()));
    }

    private static Stream<Advisor> advisorsOf(@Nullable Object object) {
        return object instanceof Advised proxy
                ? Stream.concat(Stream.of(proxy.getAdvisors()), advisorsOf(AopProxyUtils.getSingletonTarget(proxy)))
                : Stream.empty();
    }

    private static boolean applies(Advisor advisor, LeaderOnlyMethod job) {
        return !(advisor instanceof PointcutAdvisor selective)
                || (selective.getPointcut().getClassFilter().matches(job.type())
                        && selective.getPointcut().getMethodMatcher().matches(job.method(), job.type()));
    }

    /** Rules answer only for an instance. For an abstract class, its name and its nearest concrete superclass stand in. */
    private static boolean covers(TransactionAttribute transaction, LeaderOnlyMethod job, Class<?> type) {
        List<RollbackRuleAttribute> rules = rulesOf(transaction, job);
        if (Modifier.isAbstract(type.getModifiers())) {
            return rules.stream().anyMatch(rule -> type.getName().contains(rule.getExceptionName()))
                    || covers(transaction, job, Objects.requireNonNull(type.getSuperclass()));
        }
        try {
            Throwable example = (Throwable) new SpringObjenesis().newInstance(type, false);
            return rules.stream().anyMatch(rule -> rule.getDepth(example) >= 0) || transaction.rollbackOn(example);
        } catch (RuntimeException | LinkageError unknown) {
            // The application's rule reads a field of the exception, or a native image can't create it.
            return true;
        }
    }

    /** An application's source may wrap the annotation's attribute, which hides its {@code noRollbackFor}. */
    private static List<RollbackRuleAttribute> rulesOf(TransactionAttribute transaction, LeaderOnlyMethod job) {
        TransactionAttribute declared = transaction instanceof RuleBasedTransactionAttribute
                ? transaction
                : new AnnotationTransactionAttributeSource(false).getTransactionAttribute(job.method(), job.type());
        return declared instanceof RuleBasedTransactionAttribute ruled ? ruled.getRollbackRules() : List.of();
    }

    private static LeaseConfigurationException refusal(LeaderOnlyMethod job, List<Class<?>> uncovered) {
        boolean isJakarta = Stream.of(job.method(), job.type())
                .anyMatch(element -> MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY)
                        .isPresent(JAKARTA_TRANSACTIONAL));
        String rollBack = isJakarta ? "rollbackOn" : "rollbackFor";
        String commit = (isJakarta ? "dontRollbackOn" : "noRollbackFor") + " = " + literalsOf(uncovered);
        if (uncovered.contains(Exception.class)) {
            // That rule alone would also commit after an unchecked exception.
            commit += ", " + rollBack + " = RuntimeException.class";
        }
        return new LeaseConfigurationException(
                "The transactional job " + job + " has catchUp, and no rollback rule covers its checked "
                        + uncovered.stream().map(Class::getName).collect(Collectors.joining(" and "))
                        + ". Spring would commit half a run, which then counts as completed.",
                "To roll such a run back and repeat it, set " + rollBack + " = " + literalsOf(uncovered)
                        + " in @Transactional. That also repeats its other work, such as emails. To keep its rows and"
                        + " count it as completed, set " + commit + ".");
    }

    private static String literalsOf(List<Class<?>> types) {
        String literals =
                types.stream().map(type -> type.getSimpleName() + ".class").collect(Collectors.joining(", "));
        return types.size() == 1 ? literals : "{" + literals + "}";
    }
}
