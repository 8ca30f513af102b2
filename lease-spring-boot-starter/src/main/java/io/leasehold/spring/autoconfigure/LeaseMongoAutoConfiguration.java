package io.leasehold.spring.autoconfigure;

import com.mongodb.client.MongoClient;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.spring.autoconfigure.internal.mongodb.MongoStoreFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** Keeps leases and states in MongoDB, through the application's {@link MongoClient} bean. */
@AutoConfiguration
@ConditionalOnClass(MongoClient.class)
@ConditionalOnStore(Store.MONGODB)
@EnableConfigurationProperties(LeaseMongoProperties.class)
final class LeaseMongoAutoConfiguration {
    LeaseMongoAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    static MongoStoreFactory leaseMongoStores(LeaseMongoProperties properties, BeanFactory beans) {
        return new MongoStoreFactory(properties.database(), properties.collection(), beans);
    }

    /** The stores that the application would have if its properties selected them. */
    static ServerStoreFactory ofApplication(ApplicationContext context) {
        return leaseMongoStores(
                Binder.get(context.getEnvironment()).bindOrCreate("lease.mongodb", LeaseMongoProperties.class),
                context);
    }
}
