package io.leasehold.spring.metrics;

import io.leasehold.faults.FaultProxy;
import io.leasehold.s3.SeaweedServer;
import io.leasehold.spring.support.BootModules;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.S3Client;

/** The gauges of unverified renewals while the connection to SeaweedFS is down. */
@Tag("full")
class UnverifiedRenewalsOnS3Test {
    @Test
    void theGaugesFollowAnOutage() throws Throwable {
        try (FaultProxy proxy = new FaultProxy(SeaweedServer.shared().port());
                OutageApplication application = new OutageApplication(
                        beans -> beans.registerBean(S3Client.class, () -> client(proxy)),
                        BootModules.only(
                                "actuate",
                                "health",
                                "http",
                                "jackson",
                                "micrometer",
                                "servlet",
                                "tomcat",
                                "web.",
                                "webmvc"),
                        "lease.store=s3",
                        "lease.s3.bucket=" + SeaweedServer.BUCKET,
                        "lease.s3.prefix=" + UUID.randomUUID() + "/")) {
            application.verifyOutage(proxy::down, proxy::up);
        }
    }

    private static S3Client client(FaultProxy proxy) {
        return SeaweedServer.clientBuilder(proxy.port(), SeaweedServer.ADMIN).build();
    }
}
