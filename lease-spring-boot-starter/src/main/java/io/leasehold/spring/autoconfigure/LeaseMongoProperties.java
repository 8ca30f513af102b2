package io.leasehold.spring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties of the MongoDB store.
 *
 * @param database Name of the database. Defaults to the application's database.
 * @param collection Name of the collection. Transactions use a second collection with the suffix "_fences".
 */
@ConfigurationProperties("lease.mongodb")
record LeaseMongoProperties(
        @Nullable String database,
        @DefaultValue("leasehold") String collection) {}
