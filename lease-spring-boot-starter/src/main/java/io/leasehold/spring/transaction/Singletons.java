package io.leasehold.spring.transaction;

import java.util.ArrayList;
import java.util.List;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * The beans of a type in a context and its parents, found without creating any.
 *
 * @param lazy the names of the beans that don't exist yet, or are no plain singletons
 */
record Singletons<T>(List<Named<T>> existing, List<String> lazy) {

    record Named<T>(String name, T bean) {}

    static <T> Singletons<T> of(Class<T> type, BeanFactory beans) {
        List<Named<T>> existing = new ArrayList<>();
        List<String> lazy = new ArrayList<>();
        BeanFactory factory = beans;
        while (factory instanceof ConfigurableListableBeanFactory each) {
            for (String name : each.getBeanNamesForType(type, true, false)) {
                Object bean = each.getSingleton(name);
                if (type.isInstance(bean)) {
                    existing.add(new Named<>(name, type.cast(bean)));
                } else if (!ScopedProxyUtils.isScopedTarget(name)) {
                    lazy.add(name);
                }
            }
            factory = each.getParentBeanFactory();
        }
        return new Singletons<>(existing, lazy);
    }

    static void createLazy(Class<?> type, BeanFactory beans) {
        of(type, beans).lazy().stream().filter(beans::isSingleton).forEach(beans::getBean);
    }

    boolean isEmpty() {
        return existing.isEmpty() && lazy.isEmpty();
    }
}
