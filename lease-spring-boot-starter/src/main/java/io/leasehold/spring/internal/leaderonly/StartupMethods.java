package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.SmartApplicationListener;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;

/** Refuses {@code @LeaderOnly} on a method that Spring calls only at startup, when a new instance is usually a standby. */
final class StartupMethods {
    private static final List<Class<?>> EVENTS =
            List.of(ContextRefreshedEvent.class, ApplicationStartedEvent.class, ApplicationReadyEvent.class);

    private StartupMethods() {}

    static void requireNone(LeaderOnlyMethod method) {
        if (method.isAdvised() && (isRunner(method) || listensOnlyToTheStart(method))) {
            throw method.isScheduled() ? refusalOfJob(method) : refusal(method);
        }
    }

    /** Whether the method listens only to Leasehold's events. */
    static boolean listensOnlyToLeadership(LeaderOnlyMethod method) {
        List<Class<?>> events = eventsOf(method);
        return !events.isEmpty()
                && List.of(LeadershipAcquired.class, LeadershipLost.class).containsAll(events);
    }

    /** For the annotation on a class or a {@code @Bean} method, if the bean has no other work that it could apply to. */
    static void requireNoRunner(Class<?> type, Object annotated) {
        if (ApplicationRunner.class.isAssignableFrom(type) || CommandLineRunner.class.isAssignableFrom(type)) {
            throw refusal(annotated);
        }
    }

    private static LeaseConfigurationException refusal(Object annotated) {
        return new LeaseConfigurationException(
                "@LeaderOnly on " + annotated + ", which Spring calls only at startup. In a rolling update, each new"
                        + " instance starts as a standby, so no leader would run it.",
                "Make it a one-time job: a method without parameters that has @LeaderOnly and"
                        + " @Scheduled(initialDelay = 0), with @EnableScheduling. Each instance runs it when it first"
                        + " leads. To run it once for all instances, add catchUp. In a program that exits after its runner,"
                        + " remove the annotation, and call a @LeaderOnly method of another bean. See"
                        + " lease-spring-boot-starter/docs/jobs.md#one-time-jobs.");
    }

    private static LeaseConfigurationException refusalOfJob(LeaderOnlyMethod job) {
        return new LeaseConfigurationException(
                "The job " + job + " has an @EventListener that Spring calls only at startup. In a rolling update, each"
                        + " new instance starts as a standby, so no leader would make that run.",
                job.schedules() == 0
                        ? "Remove @EventListener. A one-time job already waits until its instance leads."
                        : "Replace @EventListener with a second annotation, @Scheduled(initialDelay = 0). Each instance"
                                + " then also runs the job when it first leads, even with catchUp.");
    }

    private static boolean isRunner(LeaderOnlyMethod method) {
        return implementsMethod(method, ApplicationRunner.class, "run", ApplicationArguments.class)
                || implementsMethod(method, CommandLineRunner.class, "run", String[].class);
    }

    private static boolean implementsMethod(LeaderOnlyMethod method, Class<?> owner, String name, Class<?> parameter) {
        return owner.isAssignableFrom(method.type())
                && AopUtils.getMostSpecificMethod(ClassUtils.getMethod(owner, name, parameter), method.type())
                        .equals(method.method());
    }

    private static boolean listensOnlyToTheStart(LeaderOnlyMethod method) {
        List<Class<?>> events = eventsOf(method);
        return !events.isEmpty() && events.stream().allMatch(StartupMethods::isStart);
    }

    private static List<Class<?>> eventsOf(LeaderOnlyMethod method) {
        return eventTypesOf(method).<Class<?>>map(ResolvableType::toClass).toList();
    }

    /** The event types that the method listens to. Empty if it has a condition or a filter. */
    static Stream<ResolvableType> unconditionalEventsOf(LeaderOnlyMethod method) {
        EventListener listener = AnnotatedElementUtils.findMergedAnnotation(method.method(), EventListener.class);
        boolean chooses = listener == null
                ? SmartApplicationListener.class.isAssignableFrom(method.type())
                : !listener.condition().isBlank();
        return chooses ? Stream.empty() : eventTypesOf(method);
    }

    private static Stream<ResolvableType> eventTypesOf(LeaderOnlyMethod annotated) {
        Method method = annotated.method();
        EventListener listener = AnnotatedElementUtils.findMergedAnnotation(method, EventListener.class);
        if (listener != null) {
            return listener.classes().length > 0
                    ? Stream.of(listener.classes()).map(ResolvableType::forClass)
                    : IntStream.range(0, method.getParameterCount())
                            .mapToObj(index -> ResolvableType.forMethodParameter(method, index));
        }
        return implementsMethod(annotated, ApplicationListener.class, "onApplicationEvent", ApplicationEvent.class)
                ? Stream.of(ResolvableType.forClass(ApplicationListener.class, annotated.type())
                        .getGeneric())
                : Stream.empty();
    }

    /** The package of the web server's event depends on the version of Spring Boot. */
    private static boolean isStart(Class<?> event) {
        return EVENTS.contains(event)
                || Stream.<Class<?>>iterate(event, type -> type != null, Class::getSuperclass)
                        .anyMatch(type -> type.getSimpleName().equals("WebServerInitializedEvent"));
    }
}
