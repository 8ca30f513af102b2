package io.leasehold.spring.internal.container;

import io.leasehold.spring.internal.leaderonly.LeaderOnlyMethod;
import io.leasehold.spring.internal.leaderonly.ListenerAnnotations;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.CannotLoadBeanClassException;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Keeps Spring from starting the listener of a refresh-scoped bean on a standby. Spring Cloud creates such a bean after
 * the start, and a registry then starts its container at once. {@link ContextLeases} then finds the stopped container.
 * The bean isn't created earlier, because it may read from the running application. Thread-safe.
 */
public final class RefreshedListeners
        implements BeanPostProcessor, ApplicationListener<ContextRefreshedEvent>, Ordered {
    private static final Set<String> REGISTRIES = Set.of(
            "org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry",
            "org.springframework.jms.config.JmsListenerEndpointRegistry",
            "org.springframework.kafka.config.KafkaListenerEndpointRegistry",
            "org.springframework.pulsar.config.PulsarListenerEndpointRegistry");

    private final ConfigurableListableBeanFactory beans;

    /** The registry of each listener whose start was deferred, by the listener's id. */
    private final Map<String, Object> deferred = new ConcurrentHashMap<>();

    public RefreshedListeners(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** The registries of an application without such a bean stay as they are. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        List<String> scoped = REGISTRIES.contains(bean.getClass().getName()) ? findScopedListeners() : List.of();
        if (scoped.isEmpty()) {
            return bean;
        }
        ProxyFactory proxy = new ProxyFactory(bean);
        proxy.setProxyTargetClass(true);
        proxy.addAdvice((MethodInterceptor) call -> register(call, bean, scoped));
        return proxy.getProxy(bean.getClass().getClassLoader());
    }

    private List<String> findScopedListeners() {
        return Stream.of(beans.getBeanDefinitionNames())
                .filter(name ->
                        "refresh".equals(beans.getMergedBeanDefinition(name).getScope()) && hasListener(name))
                .toList();
    }

    private boolean hasListener(String name) {
        try {
            Class<?> type = beans.getType(name, false);
            return type != null
                    && Stream.concat(
                                    Stream.of(type),
                                    LeaderOnlyMethod.allOf(type).stream().map(LeaderOnlyMethod::method))
                            .anyMatch(
                                    element -> !ListenerAnnotations.on(element).isEmpty());
        } catch (CannotLoadBeanClassException | IllegalStateException | LinkageError unloadable) {
            // A bean that needs a missing library can't be created either.
            return false;
        }
    }

    /** Intercepts {@code registerListenerContainer(endpoint, factory, startImmediately)}. */
    private @Nullable Object register(MethodInvocation call, Object registry, List<String> scoped) throws Throwable {
        @Nullable Object[] arguments = call.getArguments();
        if (call.getMethod().getName().equals("registerListenerContainer")
                && arguments.length == 3
                && Boolean.TRUE.equals(arguments[2])
                && arguments[0] != null
                && scoped.stream().anyMatch(beans::isCurrentlyInCreation)) {
            BeanWrapper endpoint = PropertyAccessorFactory.forBeanPropertyAccess(arguments[0]);
            ContextLeases leases = beans.getBeanProvider(ContextLeases.class).getIfUnique();
            if (leases != null
                    && endpoint.getPropertyValue("id") instanceof String id
                    && leases.deferStart(id, mainIdOf(endpoint, id))) {
                deferred.put(id, registry);
                arguments[2] = false;
            }
        }
        return call.proceed();
    }

    /** The listener of a Kafka retry topic follows its main listener. */
    private static String mainIdOf(BeanWrapper endpoint, String id) {
        return endpoint.isReadableProperty("mainListenerId")
                        && endpoint.getPropertyValue("mainListenerId") instanceof String main
                ? main
                : id;
    }

    private static void start(String id, Object registry) {
        Method lookup = ClassUtils.getMethod(registry.getClass(), "getListenerContainer", String.class);
        if (ReflectionUtils.invokeMethod(lookup, registry, id) instanceof SmartLifecycle container
                && container.isAutoStartup()) {
            container.start();
        }
    }

    /**
     * Lets the first term start these listeners with the others. If the search fails, no lease can start them, so they
     * start here as they would without the starter. A later start could overlap a shutdown, and lose messages.
     */
    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (!deferred.isEmpty()
                && beans.equals(event.getApplicationContext().getAutowireCapableBeanFactory())
                && !beans.getBean(ContextLeases.class).findLate()) {
            deferred.forEach(RefreshedListeners::start);
        }
    }

    /** The context has to wait for this listener. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** After Spring Cloud has created the beans, and before the leases hold their containers back and join the election. */
    @Override
    public int getOrder() {
        return ContextLeases.ORDER - 2;
    }
}
