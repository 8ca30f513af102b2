package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.context.annotation.Conditional;

/**
 * Matches if the lease or its state uses the given store. The starter therefore neither creates nor waits for the beans
 * of unused stores.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Conditional(OnStore.class)
@interface ConditionalOnStore {

    /** The kind of store. */
    Store value();
}
