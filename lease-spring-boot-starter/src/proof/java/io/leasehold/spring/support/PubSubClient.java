package io.leasehold.spring.support;

import com.google.api.gax.core.NoCredentialsProvider;
import com.google.cloud.spring.autoconfigure.pubsub.GcpPubSubAutoConfiguration;
import com.google.cloud.spring.autoconfigure.pubsub.GcpPubSubEmulatorAutoConfiguration;
import com.google.cloud.spring.core.GcpProjectIdProvider;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;

/** Spring Cloud GCP in a test's application. */
@NullMarked
public final class PubSubClient {
    private PubSubClient() {}

    /** With a dummy project, no credentials and no environment detection, the client knows only this address. */
    public static void connect(GenericApplicationContext context, String address) {
        TestPropertyValues.of(
                        "spring.cloud.gcp.pubsub.emulator-host=" + address, "spring.cloud.gcp.pubsub.project-id=dummy")
                .applyTo(context);
        context.registerBean(GcpProjectIdProvider.class, () -> () -> "dummy");
        context.registerBean(NoCredentialsProvider.class, NoCredentialsProvider::create);
        context.registerBean(GcpPubSubEmulatorAutoConfiguration.class);
        context.registerBean(GcpPubSubAutoConfiguration.class);
    }
}
