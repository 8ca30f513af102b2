package io.leasehold.sample.salesforce;

import io.leasehold.sample.salesforce.PubSubApi.ReplayPreset;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.Assert;

/**
 * The topic to read, and the credentials for it.
 *
 * @param endpoint host and port of the Pub/Sub API
 * @param topic the topic's name, such as {@code /event/Order__e}
 * @param instanceUrl the URL of the org
 * @param tenantId the id of the org
 * @param accessToken an OAuth access token
 * @param startAt where to begin while there is no position
 * @param plaintext turns TLS off, for a fake on this host
 */
@ConfigurationProperties("salesforce")
record SalesforceProperties(
        String endpoint,
        String topic,
        String instanceUrl,
        String tenantId,
        String accessToken,
        @DefaultValue("earliest") ReplayPreset startAt,
        boolean plaintext) {

    SalesforceProperties {
        require("endpoint", endpoint);
        require("topic", topic);
        require("instance-url", instanceUrl);
        require("tenant-id", tenantId);
        require("access-token", accessToken);
        Assert.isTrue(startAt != ReplayPreset.CUSTOM, "Set salesforce.start-at to earliest or latest");
    }

    /** gRPC would drop a header with a line break, and log its value. */
    private static void require(String name, @Nullable String value) {
        Assert.isTrue(
                value != null && value.matches("\\p{Graph}+"),
                () -> "Set salesforce." + name + " to ASCII text without spaces or line breaks");
    }

    /** Omits the access token. */
    @Override
    public String toString() {
        return topic + " at " + endpoint;
    }
}
