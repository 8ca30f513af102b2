package io.leasehold.spring.metrics;

import io.leasehold.faults.FaultProxy;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.spring.support.BootModules;
import org.junit.jupiter.api.Test;

/** The gauges of unverified renewals, in an application with Spring Boot's MongoDB client and its metrics. */
class UnverifiedRenewalsOnMongoTest {
    @Test
    void theGaugesFollowAnOutage() throws Throwable {
        try (FaultProxy proxy = new FaultProxy(MongoReplicaSet.shared().primaryPort());
                OutageApplication application = new OutageApplication(
                        BootModules.only(
                                "actuate",
                                "health",
                                "http",
                                "jackson",
                                "micrometer",
                                "servlet",
                                "tomcat",
                                "web.",
                                "webmvc",
                                "mongodb",
                                "data.mongodb"),
                        "lease.store=mongodb",
                        "spring.mongodb.database=" + MongoReplicaSet.newDatabase(),
                        // Calls in the outage then fail sooner than their timeout of 10 s.
                        "spring.mongodb.uri=" + MongoReplicaSet.directUri(proxy.port())
                                + "&serverSelectionTimeoutMS=500")) {
            application.verifyOutage(proxy::down, proxy::up);
        }
    }
}
