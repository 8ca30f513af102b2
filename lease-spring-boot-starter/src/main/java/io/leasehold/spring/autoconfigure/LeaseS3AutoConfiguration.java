package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.autoconfigure.internal.s3.S3ClientSettings;
import io.leasehold.spring.autoconfigure.internal.s3.S3StoreFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import software.amazon.awssdk.services.s3.S3Client;

/** Keeps leases and states in S3. Uses the application's {@link S3Client} bean, or else a client of its own. */
@AutoConfiguration
@ConditionalOnClass(S3Client.class)
@ConditionalOnStore(Store.S3)
@EnableConfigurationProperties(LeaseS3Properties.class)
final class LeaseS3AutoConfiguration {
    LeaseS3AutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    S3StoreFactory leaseS3Stores(LeaseS3Properties s3, ObjectProvider<S3Client> clients) {
        return new S3StoreFactory(
                s3.bucket(), s3.prefix(), new S3ClientSettings(s3.region(), s3.endpoint(), s3.pathStyle()), clients);
    }
}
