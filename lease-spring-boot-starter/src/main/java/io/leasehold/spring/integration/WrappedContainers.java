package io.leasehold.spring.integration;

import io.leasehold.spring.internal.listener.WrappedContainerCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.util.ReflectionUtils;

/** Checks the listener container of an adapter, a gateway or a binding, which keeps it in a private field. */
final class WrappedContainers {

    private WrappedContainers() {}

    static void check(String listener, AbstractEndpoint endpoint, ApplicationContext context, SetupProblems problems) {
        // The JMS gateway delegates to another endpoint.
        List<Object> containers = lifecyclesIn(endpoint)
                .flatMap(part -> part instanceof AbstractEndpoint inner ? lifecyclesIn(inner) : Stream.of(part))
                .toList();
        context.getBeanProvider(WrappedContainerCheck.class, false)
                .forEach(technology -> containers.forEach(each -> technology.check(listener, each, problems)));
    }

    private static Stream<Object> lifecyclesIn(AbstractEndpoint endpoint) {
        List<Object> found = new ArrayList<>();
        ReflectionUtils.doWithFields(
                endpoint.getClass(),
                field -> Stream.ofNullable(ReflectionUtils.getField(field, endpoint))
                        .forEach(found::add),
                field -> Lifecycle.class.isAssignableFrom(field.getType()) && field.trySetAccessible());
        return found.stream();
    }
}
