package io.leasehold.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.TestPropertySource;

/**
 * On a test class with an application context, such as one with {@code @SpringBootTest}: the application's lease is in memory
 * and in the hands of the test, which takes a {@link TestLease} as a parameter, or {@link TestLeases} where there are
 * several.
 *
 * <p>In a slice such as {@code @DataJpaTest} or {@code @WebMvcTest}, it adds the beans of the lease. Listeners that the slice
 * leaves out are ignored.
 *
 * <p>{@link io.leasehold.state.LeaderState#fence()} only checks the term: at the call, and again before the transaction commits.
 * Unlike in production, it needs no transaction on the state's database.
 *
 * <p>Every test begins as a standby and without checkpoints. The ttl is three seconds, unless the test class says otherwise by
 * a property source of its own.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(TestLeaseExtension.class)
@ImportAutoConfiguration
@Import(TestLeaseConfiguration.class)
@TestPropertySource(
        properties = {
            "lease.enabled=true",
            "lease.store=file",
            "lease.spread=false",
            "lease.ttl=3s",
            "lease.renew-interval=100ms",
            "lease.retry-delay=50ms",
            "lease.drain-timeout=1500ms"
        })
public @interface LeaseTest {}
