package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.job.JobMethod;
import io.leasehold.spring.internal.leaderonly.MessageSources.AnnotatedBean;
import io.leasehold.spring.internal.listener.ListenerCall;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/** Relates listener containers to the methods that they call. Thread-safe. */
public final class AnnotatedListeners {
    private final ConfigurableListableBeanFactory beans;
    private final MessageSources sources;
    private final Set<AnnotatedBean> annotated;

    AnnotatedListeners(ConfigurableListableBeanFactory beans, MessageSources sources, Set<AnnotatedBean> annotated) {
        this.beans = beans;
        this.sources = sources;
        this.annotated = annotated;
    }

    /** Finds the containers of the {@code @LeaderOnly} listeners without an id, and returns the name for each id. */
    public UnaryOperator<String> name(List<ListenerContainer> containers) {
        sources.unnamed().find(containers, this::beanNameOf);
        return sources.unnamed()::nameOf;
    }

    /** The name of a bean's method, as in a pause. */
    String nameOf(Object bean, Method method) {
        return JobMethod.nameOf(beanNameOf(new ListenerCall(bean, method, false)), method);
    }

    /** Only a singleton can be told from the other beans of its class. */
    private String beanNameOf(ListenerCall call) {
        List<String> names = annotated.stream()
                .filter(bean -> ClassUtils.getUserClass(bean.type()).equals(call.type()))
                .map(AnnotatedBean::name)
                .sorted()
                .toList();
        return Stream.concat(
                        names.stream()
                                .filter(name -> beans.containsSingleton(name) && call.isOn(beans.getSingleton(name))),
                        names.stream().filter(name -> !beans.containsSingleton(name)))
                .findFirst()
                .orElseGet(() -> ClassUtils.getShortName(call.type()));
    }

    /** To be called when all containers exist, and have been named. */
    public void requireAllFound(SetupProblems problems) {
        sources.unnamed().requireAllFound(problems);
    }

    /**
     * The reasons why the leader couldn't wait for the work of a container.
     *
     * @param owner null if the container doesn't show its listeners
     */
    public List<LeaseConfigurationException> asyncProblemsOf(String name, @Nullable ListenerOwner owner) {
        return new AsyncListeners(beans).problemsOf(name, owner, callsOf(name));
    }

    /** Such a container may be of the application's own technology, which can wait for a future. */
    private List<ListenerCall> callsOf(String id) {
        return annotated.stream()
                .filter(bean -> beans.containsSingleton(bean.name()))
                .flatMap(bean -> LeaderOnlyMethod.allOf(bean.type()).stream()
                        .filter(method -> method.annotation() != null && method.isAsync() && sources.hasId(method, id))
                        .flatMap(method -> Stream.ofNullable(beans.getSingleton(bean.name()))
                                .map(instance -> new ListenerCall(instance, method.method(), true))))
                .toList();
    }
}
