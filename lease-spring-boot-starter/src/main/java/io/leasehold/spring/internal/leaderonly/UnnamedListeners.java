package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.job.JobMethod;
import io.leasehold.spring.internal.leaderonly.MessageSources.Follower;
import io.leasehold.spring.internal.listener.ListenerCall;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;

/**
 * Finds and names the containers of the {@code @LeaderOnly} listeners that have no id. Spring numbers such containers, and a number
 * can belong to another listener after a deployment. The containers keep their ids, so Kafka's consumer groups don't change.
 * Thread-safe.
 *
 * <p>Further listener annotations of a method, and its overloads, get the suffix {@code #2} and so on. They are paused
 * with the first.
 */
final class UnnamedListeners {
    /** Kafka appends a suffix for each retry topic. */
    private static final Pattern GENERATED_ID = Pattern.compile("(.*EndpointContainer#\\d+)(.*)");

    /** A method or a class with listener annotations, and the class of its beans. */
    record Declaration(Class<?> type, AnnotatedElement element) {
        Declaration {
            type = ClassUtils.getUserClass(type);
            element = element instanceof Method ? element : type;
        }

        @Override
        public String toString() {
            return type.getName() + (element instanceof Method method ? "." + method.getName() : "");
        }
    }

    private record Demand(Declaration declaration, String lease, long containers) {}

    private record Found(String id, Declaration declaration, ListenerCall call) {}

    private record Named(String name, Declaration declaration) {}

    /** Doesn't depend on the order in which the JVM lists overloaded methods. */
    private static final Comparator<Found> ORDER = Comparator.comparing(
                    (Found found) -> found.declaration().element().toString())
            .thenComparing(found -> found.id().substring(0, found.id().lastIndexOf('#')))
            .thenComparingInt(found -> found.id().length())
            .thenComparing(Found::id);

    private final Set<Demand> demands = ConcurrentHashMap.newKeySet();
    private final Map<String, Named> byId = new ConcurrentHashMap<>();

    /** @param containers the number of containers that each bean has at least */
    void add(Declaration declaration, String lease, long containers) {
        demands.add(new Demand(declaration, lease, containers));
    }

    /** Names the new containers. A container keeps its name. */
    synchronized void find(List<ListenerContainer> containers, Function<ListenerCall, String> beanNames) {
        if (demands.isEmpty()) {
            return;
        }
        containers.stream().flatMap(this::identify).sorted(ORDER).forEach(found -> {
            String bean = beanNames.apply(found.call());
            String name = found.declaration().element() instanceof Method method
                    ? JobMethod.nameOf(bean, method)
                    : JobMethod.nameOf(bean);
            byId.put(found.id(), new Named(unique(name), found.declaration()));
        });
    }

    private Stream<Found> identify(ListenerContainer container) {
        Matcher id = GENERATED_ID.matcher(container.name());
        if (!id.matches()
                || !id.group(2).isEmpty()
                || byId.containsKey(container.name())
                || !(container instanceof ListenerOwner owner)) {
            return Stream.empty();
        }
        return ListenerCall.allOf(owner).stream()
                .map(call -> new Found(container.name(), declarationOf(call), call))
                .filter(found ->
                        demands.stream().anyMatch(demand -> demand.declaration().equals(found.declaration())))
                .limit(1);
    }

    private static Declaration declarationOf(ListenerCall call) {
        return new Declaration(
                call.type(), ListenerAnnotations.on(call.method()).isEmpty() ? call.type() : call.method());
    }

    private String unique(String name) {
        List<String> taken = byId.values().stream().map(Named::name).toList();
        String unique = name;
        for (int number = 2; taken.contains(unique); number++) {
            unique = name + "#" + number;
        }
        return unique;
    }

    /** Returns the id itself for any other container. */
    String nameOf(String id) {
        Matcher parts = GENERATED_ID.matcher(id);
        Named named = parts.matches() ? byId.get(parts.group(1)) : null;
        return named == null ? id : named.name() + parts.group(2);
    }

    Stream<Follower> followers() {
        return demands.stream().flatMap(demand -> namesOf(demand).map(name -> new Follower(name, demand.lease())));
    }

    private Stream<String> namesOf(Demand demand) {
        return byId.values().stream()
                .filter(named -> named.declaration().equals(demand.declaration()))
                .map(Named::name);
    }

    /** A container that wasn't found would consume on a standby. */
    void requireAllFound(SetupProblems problems) {
        for (Demand demand : demands) {
            String subject = "@LeaderOnly on " + demand.declaration();
            if (ListenerAnnotations.inEffectOn(demand.declaration().element()).isEmpty()) {
                problems.add(new LeaseConfigurationException(
                        subject + ": Spring creates no container for the listener annotation of an overridden method.",
                        "Repeat that annotation on the overriding method."));
            } else if (namesOf(demand).count() < demand.containers()) {
                problems.add(
                        new LeaseConfigurationException(
                                subject + ": the container of a listener without an id can't be found.",
                                "Check that the listener annotation is enabled. If your code wraps the container's listener, or"
                                        + " adds the technology, set the annotation's id. With Kafka, set idIsGroup = false"
                                        + " in the same change, or the id becomes a new consumer group that skips waiting records."));
            }
        }
    }
}
