package io.leasehold.spring.internal.stream;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.listener.ListenerNames;
import io.leasehold.spring.internal.runtime.DefaultLease;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the lease that a stream follows.
 *
 * @param handled the partitioned leases whose handler starts streams
 */
record StreamLeases(ListableBeanFactory beans, List<StreamLease> all, Set<String> handled) {
    StreamLease of(String name, LeaderStream stream) {
        StreamLease lease = find(name, annotatedLease(name, stream));
        LeaderLease leader = lease.leader();
        if (leader == null && !handled.contains(lease.name())) {
            throw new LeaseConfigurationException(
                    "The stream '" + name + "' can't run on the partitions of '" + lease.name()
                            + "', because the application defines their Partitions bean.",
                    "Remove that bean, and define a Partitions.Handler if you need one.");
        }
        if (leader != null && !leader.keepsState()) {
            throw new LeaseConfigurationException(
                    "The stream '" + name + "' keeps its position in the state, and the lease '" + lease.name()
                            + "' has none.",
                    "Set lease.state.store to a store, or define a StateStore bean.");
        }
        return lease;
    }

    /** The first rule that selects a lease decides. */
    private StreamLease find(String name, String annotated) {
        Stream<Predicate<StreamLease>> rules = annotated.isEmpty()
                ? Stream.of(
                        lease -> BeanFactoryAnnotationUtils.isQualifierMatch(lease.name()::equals, name, beans),
                        lease -> lease.leader() != null && lease.listeners().contains(name),
                        lease -> lease.leader() != null && lease.listeners().contains(ListenerNames.EVERY),
                        lease -> isDefaultFor(name, lease),
                        lease -> true)
                : Stream.of(lease -> lease.name().equals(annotated));
        List<StreamLease> found = rules.map(rule -> all.stream().filter(rule).toList())
                .filter(selected -> !selected.isEmpty())
                .findFirst()
                .orElse(List.of());
        if (found.size() != 1) {
            throw new LeaseConfigurationException(
                    "The stream '" + name + "' names "
                            + (annotated.isEmpty() ? "no single lease" : "the lease '" + annotated + "'")
                            + ", and the leases are "
                            + all.stream().map(StreamLease::name).toList() + ".",
                    "Name one of them on the bean, with @LeaderOnly(\"<lease>\") or @Qualifier(\"<lease>\").");
        }
        return found.get(0);
    }

    /** A qualifier that matches no lease may be misspelled. */
    private boolean isDefaultFor(String name, StreamLease lease) {
        return DefaultLease.isNamed(
                        lease.name(),
                        beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class))
                && beans.findAnnotationOnBean(name, Qualifier.class) == null;
    }

    private String annotatedLease(String name, LeaderStream stream) {
        Method read = ReflectionUtils.findMethod(AopUtils.getTargetClass(stream), "read", LeaderStream.Reading.class);
        LeaderOnly annotation =
                read == null ? null : AnnotatedElementUtils.findMergedAnnotation(read, LeaderOnly.class);
        if (annotation == null) {
            annotation = beans.findAnnotationOnBean(name, LeaderOnly.class);
        }
        return annotation == null ? "" : annotation.value();
    }
}
