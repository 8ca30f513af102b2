package io.leasehold.spring.simulation;

import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Spring Cloud's refresh of a bean with settings, which each run of a job reads. */
final class Refresh {
    private static final String SETTINGS = "settings";

    private Refresh() {}

    static void register(AnnotationConfigApplicationContext context) {
        context.register(RefreshScope.class);
        context.registerBean(SETTINGS, Object.class, Object::new, bean -> bean.setScope("refresh"));
    }

    static void readSettings(Instance instance) {
        if (instance.world.scenario.has(Choice.REFRESH) && instance.context.isActive()) {
            instance.context.getBeanFactory().getBean(SETTINGS);
        }
    }

    static void begin(Instance instance) {
        instance.begin("refreshes its beans", instance.context.getBean(RefreshScope.class)::refreshAll);
    }
}
