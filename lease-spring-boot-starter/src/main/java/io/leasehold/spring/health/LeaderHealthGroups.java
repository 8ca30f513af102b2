package io.leasehold.spring.health;

import java.lang.reflect.Method;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Adds the health group {@code leader}, and keeps its contributor out of the application's own health, because a
 * standby is healthy. Groups that name the contributor, or are named {@code leader}, stay as they are.
 *
 * <p>Wraps Spring Boot's {@code HealthEndpointGroups} in a proxy, because that interface moved in version 4.
 */
final class LeaderHealthGroups {
    /** Differs from the group's name, because Spring Boot requires unique names below the endpoint. */
    static final String CONTRIBUTOR = "leaseLeader";

    private static final String GROUP = "leader";

    /** A contributor name that no group lists. A group that includes it must include everything. */
    private static final String ANY = LeaderHealthGroups.class.getName();

    private final Object groups;
    private final Class<?> groupType;
    private final Object primary;
    private final Object leader;

    private LeaderHealthGroups(Object groups, Method getPrimary) {
        this.groups = groups;
        this.groupType = getPrimary.getReturnType();
        Object original = Objects.requireNonNull(ReflectionUtils.invokeMethod(getPrimary, groups));
        this.primary = withoutContributor(original);
        this.leader = withOnlyContributor(original);
    }

    /** @param type the interface {@code HealthEndpointGroups} */
    static <T> T addTo(Object groups, Class<T> type) {
        LeaderHealthGroups extended = new LeaderHealthGroups(groups, ClassUtils.getMethod(type, "getPrimary"));
        return Proxies.implement(type, extended::invoke);
    }

    private @Nullable Object invoke(Method method, Object[] arguments) {
        Object configured = ReflectionUtils.invokeMethod(method, groups, arguments);
        return switch (method.getName()) {
            case "getPrimary" -> primary;
            case "getNames" -> names((Set<?>) Objects.requireNonNull(configured));
            case "get" -> group((String) arguments[0], configured);
            default -> configured;
        };
    }

    private static Set<Object> names(Set<?> configured) {
        Set<Object> names = new LinkedHashSet<>(configured);
        names.add(GROUP);
        return names;
    }

    private @Nullable Object group(String name, @Nullable Object configured) {
        if (name.equals(GROUP)) {
            return configured == null ? leader : configured;
        }
        // A group gets the contributor only by naming it, not by including everything.
        return configured != null && includesEverything(configured) ? withoutContributor(configured) : configured;
    }

    private boolean includesEverything(Object group) {
        Method isMember = ClassUtils.getMethod(groupType, "isMember", String.class);
        return Objects.equals(ReflectionUtils.invokeMethod(isMember, group, ANY), true);
    }

    private Object withoutContributor(Object group) {
        return Proxies.implement(groupType, (method, arguments) -> {
            if (method.getName().equals("isMember") && isContributor((String) arguments[0])) {
                return false;
            }
            return ReflectionUtils.invokeMethod(method, group, arguments);
        });
    }

    /** Creates the leader group with the settings of the given group, except for its additional path. */
    private Object withOnlyContributor(Object group) {
        return Proxies.implement(groupType, (method, arguments) -> switch (method.getName()) {
            case "isMember" -> isContributor((String) arguments[0]);
            case "showComponents" -> true;
            case "getAdditionalPath" -> null;
            default -> ReflectionUtils.invokeMethod(method, group, arguments);
        });
    }

    private static boolean isContributor(String member) {
        return member.equals(CONTRIBUTOR) || member.startsWith(CONTRIBUTOR + "/");
    }
}
