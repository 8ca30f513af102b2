package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.internal.leaderonly.Callers.Source;
import io.leasehold.spring.internal.listener.Delivery;
import io.leasehold.spring.internal.listener.Receiver;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NativeDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Refuses the sources of messages that are known to call a {@code @LeaderOnly} method where it can't run. An exception for that
 * call wouldn't be enough: Kafka drops the record after its retries, JMS uses up its attempts, and a poller has taken its item.
 */
public final class CallerCheck implements SetupCheck {
    private final ConfigurableListableBeanFactory beans;
    private final Supplier<Stream<LeaderOnlyMethod>> skippable;
    private final Callers callers = new Callers();
    private final Set<String> clients = ConcurrentHashMap.newKeySet();

    /** @param skippable the advised methods that no container calls */
    CallerCheck(ConfigurableListableBeanFactory beans, Supplier<Stream<LeaderOnlyMethod>> skippable) {
        this.beans = beans;
        this.skippable = skippable;
    }

    Callers callers() {
        return callers;
    }

    /** Adds a lifecycle bean that follows a lease, and has no guard. */
    public void addClient(String name) {
        clients.add(name);
    }

    public CallSearch search() {
        return new CallSearch(beans, silentMethods());
    }

    private Set<LeaderOnlyMethod> silentMethods() {
        return skippable.get().filter(Callers::isSkippedSilently).collect(Collectors.toSet());
    }

    @Override
    public void check(SetupProblems problems) {
        if (silentMethods().isEmpty()) {
            return;
        }
        List<Source> sources = callers.findSources(
                beans.getBeanProvider(Receiver.Finder.class).stream().toList());
        if (!NativeDetector.inNativeImage()) {
            sources.forEach(source -> checkSource(source, problems));
            clients.forEach(client -> checkClient(client, problems));
        }
    }

    private void checkSource(Source source, SetupProblems problems) {
        Receiver receiver = source.receiver();
        if (!receiver.startsByItself() || receiver.delivery() == Delivery.OWN_COPY) {
            return;
        }
        List<LeaderOnlyMethod> called = losing(
                receiver.delivery(),
                search().from(source.handlers(), receiver.beans()).found());
        if (called.isEmpty()) {
            return;
        }
        List<LeaderOnlyMethod> listeners = source.handlers().methods().stream()
                .filter(method ->
                        method.isListener() || ListenerAnnotations.isCalledByListenerOf(method.type(), method.method()))
                .toList();
        problems.add(
                new LeaseConfigurationException(
                        (listeners.isEmpty()
                                        ? "The source '" + receiver.name() + "'"
                                        : "The listener " + namesOf(listeners))
                                + " runs on every instance, and calls the @LeaderOnly method " + namesOf(called)
                                + ". A standby would take messages that it can't handle, and lose them.",
                        (listeners.isEmpty()
                                        ? "Add '" + receiver.name() + "' to lease.listeners"
                                        : "Annotate the listener with @LeaderOnly")
                                + ", so that only the leader receives messages. If every instance gets each message, or a standby"
                                + " may skip the call, check LeaderLease.isHeld() first, or let the called method return an Optional."));
    }

    /** An unknown source may be a timer. It is known to pass on an item only if the method takes more than a time. */
    public static List<LeaderOnlyMethod> losing(Delivery delivery, List<LeaderOnlyMethod> called) {
        return called.stream()
                .filter(method -> delivery == Delivery.SHARED || takesItem(method.method()))
                .toList();
    }

    private static boolean takesItem(Method method) {
        return Stream.of(method.getParameterTypes())
                .anyMatch(type -> type != Date.class && !type.getPackageName().equals("java.time"));
    }

    private void checkClient(String name, SetupProblems problems) {
        if (!beans.containsBean(name)) {
            return;
        }
        Class<?> type = ClassUtils.getUserClass(AopUtils.getTargetClass(beans.getBean(name)));
        CallSearch search = search();
        HandlerMethods.factoryOf(beans, name)
                .flatMap(HandlerMethods::functionsIn)
                .forEach(function -> search.fromFunction(function, null));
        Stream.concat(Stream.of(type), innerClassesOf(type)).forEach(each -> readCallbacks(each, search));
        List<LeaderOnlyMethod> called = losing(Delivery.UNKNOWN, search.found());
        if (!called.isEmpty()) {
            problems.add(new LeaseConfigurationException(
                    "The client '" + name + "' follows the lease without enter(), and calls the @LeaderOnly method "
                            + namesOf(called) + ". After a freeze or in an outage of the store, the call would be"
                            + " skipped, and its message lost.",
                    SkippedCalls.SAFE_CLIENTS + ". If the client acknowledges nothing, let the called method return an"
                            + " Optional instead."));
        }
    }

    private static Stream<Class<?>> innerClassesOf(Class<?> type) {
        return Stream.of(type.getNestHost().getNestMembers()).filter(member -> type.equals(member.getEnclosingClass()));
    }

    /** A start or a stop acknowledges nothing, but may create a callback. */
    private static void readCallbacks(Class<?> type, CallSearch search) {
        for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
            if (method.getDeclaringClass() == Object.class) {
                continue;
            }
            boolean isLifecycle = ClassUtils.hasMethod(SmartLifecycle.class, method);
            if (!isLifecycle && (method.isSynthetic() || !Modifier.isPrivate(method.getModifiers()))) {
                search.fromCallback(new LeaderOnlyMethod(type, method));
            } else {
                HandlerMethods.functionsIn(method).forEach(function -> search.fromFunction(function, type));
            }
        }
    }

    static String namesOf(Collection<LeaderOnlyMethod> methods) {
        return methods.stream()
                .map(LeaderOnlyMethod::shortName)
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
    }
}
