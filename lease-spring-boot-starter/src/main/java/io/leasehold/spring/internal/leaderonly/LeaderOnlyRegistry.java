package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.UnsuitableListenerException;
import io.leasehold.spring.internal.Admission;
import io.leasehold.spring.internal.AsyncListeners;
import io.leasehold.spring.internal.HandlerSources;
import io.leasehold.spring.internal.HandlerSources.Handler;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.env.Environment;

/** The {@link LeaderOnly} methods of an application context, and the containers that deliver messages to them. Thread-safe. */
@SuppressWarnings("deprecation")
public final class LeaderOnlyRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnlyRegistry.class);

    private record AnnotatedBean(String name, Class<?> type) {}

    /** A container's name, and the lease that an annotation names for it. */
    private record Follower(String container, String lease) {}

    private final ConfigurableListableBeanFactory beans;
    private final LeaseResolver leases;
    private final EmbeddedValueResolver values;
    private final boolean interceptsMethods;

    /** Whether the leases belong to a parent context, which controls only its own containers. */
    private final boolean inChild;

    private final Map<Class<?>, Boolean> isAnnotated = new ConcurrentHashMap<>();
    private final Set<AnnotatedBean> annotatedBeans = ConcurrentHashMap.newKeySet();
    private final Map<LeaderOnlyMethod, String> methods = new ConcurrentHashMap<>();
    private final Set<LeaderOnlyMethod> handlers = ConcurrentHashMap.newKeySet();
    private final Set<Follower> followers = ConcurrentHashMap.newKeySet();
    private final Set<LeaderOnlyMethod> scheduledEverywhere = ConcurrentHashMap.newKeySet();
    private volatile boolean started;

    public LeaderOnlyRegistry(ConfigurableListableBeanFactory beans, LeaseResolver leases) {
        this.beans = beans;
        this.leases = leases;
        this.values = new EmbeddedValueResolver(beans);
        String environment = ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME;
        this.interceptsMethods = !beans.containsBean(environment)
                || Binder.get(beans.getBean(environment, Environment.class))
                        .bind("lease.leader-only.enabled", Boolean.class)
                        .orElse(true);
        this.inChild = ContextHierarchy.inheritsLeases(beans);
    }

    public boolean interceptsMethods() {
        return interceptsMethods;
    }

    public Stream<Object> annotatedSingletons() {
        return annotatedBeans.stream().flatMap(bean -> Stream.ofNullable(beans.getSingleton(bean.name())));
    }

    /** The names of the containers that follow a lease because of an annotation. */
    public List<String> listenersOf(Admission lease) {
        return followers.stream()
                .filter(follower -> lease.equals(leaseOf(follower)))
                .map(Follower::container)
                .toList();
    }

    /** The names of the advised methods that follow a lease. */
    public List<String> methodsOf(Admission lease) {
        return methods.keySet().stream()
                .filter(method -> lease.equals(leases.resolve(method)))
                .map(LeaderOnlyMethod::shortName)
                .toList();
    }

    /** The names of the scheduled methods without {@link LeaderOnly}. */
    public List<String> scheduledEverywhere() {
        return scheduledEverywhere.stream().map(LeaderOnlyMethod::shortName).toList();
    }

    private Admission leaseOf(Follower follower) {
        return leases.resolve("the listener '" + follower.container() + "'", follower.lease());
    }

    /** Checks that every named lease exists. To be called once all singletons exist. */
    public void validate() {
        methods.keySet().forEach(leases::resolve);
        followers.forEach(this::leaseOf);
        if (inChild) {
            findSources(true);
        }
        if (interceptsMethods) {
            warnOfUnprocessedBeans();
        }
    }

    /** Whether a container delivers messages to the method, so that a call must not be skipped. */
    boolean handlesMessages(LeaderOnlyMethod method) {
        return handlers.contains(method);
    }

    /** Registers a bean that is being created, and returns whether it is annotated. */
    public boolean add(String name, Class<?> type) {
        if (!AnnotationUtils.isCandidateClass(type, LeaderOnly.class)) {
            return false;
        }
        // Not computeIfAbsent: an expression in a listener's id can create further beans.
        Boolean annotated = isAnnotated.get(type);
        if (annotated == null) {
            annotated = scan(type);
            isAnnotated.put(type, annotated);
        }
        AnnotatedBean bean = new AnnotatedBean(name, type);
        if (annotated && !annotatedBeans.contains(bean)) {
            if (beans.containsBeanDefinition(name)
                    && beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition) {
                LeaderOnlyMethod.allOf(type).stream()
                        .filter(methods::containsKey)
                        .forEach(method -> method.requireNoCallbackOf(definition));
            }
            if (started) {
                findSources(bean, true);
            }
            annotatedBeans.add(bean);
        }
        return annotated;
    }

    /** Finds annotated singletons that bypassed the post-processor. They aren't refused, because mocks in tests do that too. */
    private void warnOfUnprocessedBeans() {
        Set<String> processed = annotatedBeans.stream().map(AnnotatedBean::name).collect(Collectors.toSet());
        for (String name : beans.getSingletonNames()) {
            Object bean = beans.getSingleton(name);
            if (bean != null
                    && !processed.contains(name)
                    && !LeaderOnlyAdvice.isGuarded(bean)
                    && needsPostProcessing(AopUtils.getTargetClass(bean))) {
                LOG.warn(
                        "@LeaderOnly has no effect on the bean '{}', so its methods run on every instance. Spring can't"
                                + " proxy a bean that a BeanPostProcessor needs, or an object that was registered as an"
                                + " instance. Inject it into the post-processor with @Lazy, or declare it with @Bean",
                        name);
            }
        }
    }

    private boolean needsPostProcessing(Class<?> type) {
        try {
            return isAnnotated.getOrDefault(type, true) && LeaderOnlyMethod.needsPostProcessing(type);
        } catch (IllegalStateException | LinkageError unloadable) {
            // The class needs a missing library.
            return false;
        }
    }

    /**
     * Finds the containers that deliver messages to the annotated methods.
     *
     * @param complete whether all containers exist, so that an annotation without effect is an error
     */
    public void findSources(boolean complete) {
        if (started) {
            return;
        }
        Stream.of(beans.getBeanDefinitionNames()).forEach(name -> findSourcesOfFactoryMethod(name, complete));
        annotatedBeans.forEach(bean -> findSources(bean, complete));
        started = complete;
    }

    /** Returns whether the class or one of its methods is annotated. */
    private boolean scan(Class<?> type) {
        LeaderOnly ofType = AnnotatedElementUtils.findMergedAnnotation(type, LeaderOnly.class);
        if (ofType != null) {
            follow(ListenerAnnotations.requireIds(type, values), ofType.value());
        }
        boolean annotated = ofType != null;
        for (LeaderOnlyMethod method : LeaderOnlyMethod.allOf(type)) {
            LeaderOnly annotation = method.annotation();
            if (annotation != null) {
                annotated = true;
                follow(ListenerAnnotations.requireIds(method.method(), values), annotation.value());
                if (method.isListener() && method.isAsync()) {
                    AsyncListeners.warn(method.toString());
                }
            }
            if (annotation != null && interceptsMethods && method.isAdvised()) {
                method.requireAdvisable();
                methods.put(method, annotation.value());
            } else if (method.isScheduled()) {
                scheduledEverywhere.add(method);
            }
        }
        return annotated;
    }

    private void findSources(AnnotatedBean bean, boolean complete) {
        List<LeaderOnlyMethod> all = LeaderOnlyMethod.allOf(bean.type());
        for (LeaderOnlyMethod method : all) {
            String lease = methods.get(method);
            if (lease != null && followSources(bean, method, lease)) {
                handlers.add(method);
            } else if (lease != null && complete) {
                method.requireSkippable();
            }
        }
        LeaderOnly ofType = AnnotatedElementUtils.findMergedAnnotation(bean.type(), LeaderOnly.class);
        if (ofType != null) {
            findSourcesOfClass(bean, all, ofType.value(), complete);
        }
    }

    /** The handlers of an annotated class aren't advised and skip nothing. A missing source is an error only without other work. */
    private void findSourcesOfClass(AnnotatedBean bean, List<LeaderOnlyMethod> all, String lease, boolean complete) {
        boolean hasOtherWork = !ListenerAnnotations.on(bean.type()).isEmpty()
                || all.stream().anyMatch(method -> method.annotation() != null);
        boolean effective = hasOtherWork;
        for (LeaderOnlyMethod method : all) {
            try {
                effective |= method.annotation() == null
                        && ListenerAnnotations.mayHandleMessages(method.method())
                        && followSources(bean, method, lease);
            } catch (LeaseConfigurationException e) {
                if (!hasOtherWork) {
                    throw e;
                }
                if (complete) {
                    LOG.warn(
                            "{} runs on every instance, although its class is @LeaderOnly. {}", method, e.getMessage());
                }
            }
        }
        if (complete && !effective) {
            throw new UnsuitableListenerException(
                    "@LeaderOnly on " + bean.type().getName()
                            + " has no effect: the class has no listener method and no" + " @Scheduled method.",
                    "Annotate the methods that only the leader is to run.");
        }
    }

    private void findSourcesOfFactoryMethod(String name, boolean complete) {
        Method factory = beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
                ? definition.getResolvedFactoryMethod()
                : null;
        LeaderOnly annotation =
                factory == null ? null : AnnotatedElementUtils.findMergedAnnotation(factory, LeaderOnly.class);
        if (factory == null || annotation == null || !interceptsMethods) {
            return;
        }
        Handler handler = new Handler(name, factory.getDeclaringClass(), factory, true);
        if (!follow(sourcesOf(handler), annotation.value()) && complete) {
            throw new UnsuitableListenerException(
                    "@LeaderOnly on " + handler + " has no effect: no known source delivers messages to the bean '"
                            + name + "'.",
                    "Remove the annotation. Name the listener container in lease.listeners, or annotate the methods of the bean.");
        }
    }

    private boolean followSources(AnnotatedBean bean, LeaderOnlyMethod method, String lease) {
        return follow(
                ListenerAnnotations.isCalledByListenerOf(method.type(), method.method())
                        ? ListenerAnnotations.requireIds(method.type(), values)
                        : sourcesOf(new Handler(bean.name(), method.type(), method.method(), false)),
                lease);
    }

    private List<String> sourcesOf(Handler handler) {
        if (inChild) {
            if (handler.isFactory() || ListenerAnnotations.needsSource(handler.type(), handler.method())) {
                throw refusedInChild(handler.toString());
            }
            return List.of();
        }
        return beans.getBeanProvider(HandlerSources.class)
                .orderedStream()
                .flatMap(sources -> sources.of(handler).stream())
                .toList();
    }

    private static UnsuitableListenerException refusedInChild(String listener) {
        return new UnsuitableListenerException(
                "The @LeaderOnly listener '" + listener
                        + "' is in a child context, and the source of its messages can't follow a lease of the parent context.",
                "Move the listener to the parent context, or exclude LeaseAutoConfiguration from the parent.");
    }

    /** Returns whether there is any container. */
    private boolean follow(List<String> containers, String lease) {
        for (String container : containers) {
            if (inChild) {
                throw refusedInChild(container);
            }
            if (followers.add(new Follower(container, lease)) && started) {
                LOG.warn(
                        "The bean of the @LeaderOnly listener '{}' is created after the start, so its container can consume"
                                + " on a standby for about a second. Make the bean a singleton that isn't lazy",
                        container);
            }
        }
        return !containers.isEmpty();
    }
}
