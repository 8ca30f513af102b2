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
 * Keeps the application's leases in memory, so that a test decides when the application leads. Add it to a test class
 * that has an application context, for example from {@code @SpringBootTest}. A test method takes a {@link TestLease} as
 * a parameter, or {@link TestLeases} if the application has several leases.
 *
 * <p>Before each test, the application becomes a standby and its checkpoints are removed. The ttl is three seconds,
 * unless the test class overrides it with its own property source. A breakpoint doesn't end a term.
 *
 * <p>In a slice such as {@code @DataJpaTest} or {@code @WebMvcTest}, the annotation adds the beans of the lease.
 * Listeners that the slice leaves out are ignored.
 *
 * <p>In a test, {@link io.leasehold.state.LeaderState#fence()} only checks that the term is still valid. It checks when
 * it is called, and again before the transaction commits. Unlike in production, it needs no transaction on the state's
 * database.
 *
 * <p>A pause at a breakpoint still counts towards time limits other than the term.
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
