package io.leasehold.spring.transaction;

import static org.awaitility.Awaitility.await;

import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.spring.support.StarterAutoConfigurations;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ConditionFactory;
import org.bson.Document;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;

/** Orders in MongoDB. They have no unique key, so that one that is stored twice shows. */
record MongoOrders(MongoTemplate mongo) {

    @Configuration(proxyBeanMethods = false)
    static class Transactions {
        @Bean
        MongoTransactionManager transactionManager(MongoDatabaseFactory factory) {
            return new MongoTransactionManager(factory);
        }
    }

    static MongoOrders of(ApplicationContext context) {
        return new MongoOrders(context.getBean(MongoTemplate.class));
    }

    /** The properties of an application on a new database, whose collection of orders exists. */
    static String[] newDatabase() {
        MongoReplicaSet server = MongoReplicaSet.shared();
        String database = MongoReplicaSet.newDatabase();
        try (var client = server.newClient()) {
            client.getDatabase(database).createCollection("orders");
        }
        return new String[] {
            "spring.mongodb.uri=" + server.uri(), "spring.mongodb.database=" + database, "lease.store=mongodb"
        };
    }

    static ApplicationContextRunner runner(String[] database) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        MongoAutoConfiguration.class,
                        DataMongoAutoConfiguration.class,
                        TransactionAutoConfiguration.class))
                .withConfiguration(StarterAutoConfigurations.all())
                .withUserConfiguration(PatientFencingCheck.class)
                .withPropertyValues(database)
                .withPropertyValues("lease.name=orders", "lease.ttl=1h");
    }

    static ConditionFactory patiently() {
        return await().atMost(Duration.ofMinutes(3));
    }

    void insert(int number) {
        mongo.insert(new Document("number", number), "orders");
    }

    List<Integer> numbers() {
        return mongo.findAll(Document.class, "orders").stream()
                .map(order -> order.getInteger("number"))
                .sorted()
                .toList();
    }
}
