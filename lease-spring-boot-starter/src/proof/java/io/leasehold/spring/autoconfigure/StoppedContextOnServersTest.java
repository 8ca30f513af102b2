package io.leasehold.spring.autoconfigure;

import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.leasehold.faults.FaultProxy;
import io.leasehold.jdbc.PostgresServer;
import io.leasehold.kubernetes.MockApiServer;
import io.leasehold.redis.RedisServer;
import io.leasehold.s3.SeaweedServer;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

@Tag("full")
class StoppedContextOnServersTest {
    /** Counts the sockets between the application and the server. */
    abstract static class BehindProxy extends StoppedContextContract {
        final FaultProxy proxy;

        BehindProxy(int port) throws IOException {
            proxy = new FaultProxy(port);
        }

        @Override
        long connections(ApplicationContext context) {
            return proxy.openConnections();
        }

        @AfterEach
        void closeProxy() throws IOException {
            proxy.close();
        }
    }

    @Nested
    class Postgres extends StoppedContextTest {
        @Override
        ApplicationContextRunner withStore(ApplicationContextRunner runner) {
            return super.withStore(runner)
                    .withPropertyValues(
                            "spring.datasource.url=" + PostgresServer.url(), "spring.datasource.username=postgres");
        }
    }

    @Nested
    class Redis extends BehindProxy {
        Redis() throws IOException {
            super(RedisServer.shared().port());
        }

        @Override
        ApplicationContextRunner withStore(ApplicationContextRunner runner) {
            return runner.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
                    .withPropertyValues(
                            "lease.store=redis",
                            "spring.data.redis.host=127.0.0.1",
                            "spring.data.redis.port=" + proxy.port());
        }
    }

    @Nested
    class S3 extends BehindProxy {
        S3() throws IOException {
            super(SeaweedServer.shared().port());
        }

        @Override
        ApplicationContextRunner withStore(ApplicationContextRunner runner) {
            return runner.withSystemProperties(
                            "aws.accessKeyId=" + SeaweedServer.ADMIN,
                            "aws.secretAccessKey=" + SeaweedServer.SECRET,
                            "aws.disableEc2Metadata=true")
                    .withPropertyValues(
                            "lease.store=s3",
                            "lease.s3.bucket=" + SeaweedServer.BUCKET,
                            "lease.s3.region=us-east-1",
                            "lease.s3.endpoint=http://127.0.0.1:" + proxy.port(),
                            "lease.s3.path-style=true");
        }
    }

    @Nested
    class Kubernetes extends BehindProxy {
        private static final MockApiServer SERVER = new MockApiServer();

        Kubernetes() throws IOException {
            super(SERVER.client().getMasterUrl().getPort());
        }

        @AfterAll
        static void closeServer() throws Exception {
            SERVER.close();
        }

        @Override
        ApplicationContextRunner withStore(ApplicationContextRunner runner) {
            var config = new ConfigBuilder(SERVER.client().getConfiguration())
                    .withMasterUrl("http://127.0.0.1:" + proxy.port())
                    .build();
            return runner.withPropertyValues("lease.store=kubernetes")
                    .withBean(
                            KubernetesClient.class,
                            () -> new KubernetesClientBuilder()
                                    .withConfig(config)
                                    .build());
        }
    }
}
