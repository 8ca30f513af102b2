package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ReflectionUtils;

/**
 * The classes that have {@link LeaderOnly} or {@link Scheduled} anywhere in their hierarchy, also as a meta-annotation.
 * Thread-safe.
 *
 * <p>Finding a method's annotation searches all supertypes, for each method of each bean. This filter reads each type once, and
 * rules out almost all beans.
 */
final class CandidateClasses {
    private final Map<Class<?>, Boolean> known = new ConcurrentHashMap<>();

    boolean contains(Class<?> type) {
        // Not computeIfAbsent, which must not be called recursively.
        Boolean found = known.get(type);
        if (found == null) {
            found = AnnotationUtils.isCandidateClass(type, LeaderOnly.class) && (declares(type) || inherits(type));
            known.put(type, found);
        }
        return found;
    }

    private boolean inherits(Class<?> type) {
        for (Class<?> implemented : type.getInterfaces()) {
            if (contains(implemented)) {
                return true;
            }
        }
        return type.getSuperclass() != null && contains(type.getSuperclass());
    }

    private static boolean declares(Class<?> type) {
        for (Method method : ReflectionUtils.getDeclaredMethods(type)) {
            if (isAnnotated(method)) {
                return true;
            }
        }
        return isAnnotated(type);
    }

    private static boolean isAnnotated(AnnotatedElement element) {
        if (element.getDeclaredAnnotations().length == 0) {
            return false;
        }
        MergedAnnotations annotations = MergedAnnotations.from(element);
        return annotations.isPresent(LeaderOnly.class) || annotations.isPresent(Scheduled.class);
    }
}
