package io.leasehold.spring.internal.runtime;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** The property {@code lease.enabled}. */
public final class StarterSwitch {
    private StarterSwitch() {}

    public static boolean isOn(Environment environment) {
        return Binder.get(environment).bind("lease.enabled", Boolean.class).orElse(true);
    }
}
