package io.leasehold.spring.transaction;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/** Lets the startup check wait for a slow machine, so that a test can assert on its line. */
@NullMarked
public class PatientFencingCheck {
    @Bean
    @Lazy
    FencingCheck fencingCheck(Fencing fencing, ConfigurableListableBeanFactory beans) {
        return new FencingCheck(fencing, beans, Duration.ofMinutes(1));
    }
}
