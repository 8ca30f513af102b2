package io.leasehold.spring.support;

import io.leasehold.LeaseSettings;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.MethodBeforeAdvice;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Gives a server store the longest timeout, however short the renew interval is. A pause of the machine is then no outage. */
@NullMarked
public final class PatientStores implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof ServerStoreFactory)) {
            return bean;
        }
        ProxyFactory proxy = new ProxyFactory(bean);
        proxy.addAdvice((MethodBeforeAdvice) (method, arguments, target) -> {
            if (arguments.length == 1 && arguments[0] instanceof LeaseSettings settings) {
                arguments[0] = LeaseSettings.builder(settings.name())
                        .ttl(Duration.ofHours(1))
                        .build();
            }
        });
        return proxy.getProxy();
    }
}
