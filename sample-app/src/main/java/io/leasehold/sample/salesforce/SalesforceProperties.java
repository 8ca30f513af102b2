package io.leasehold.sample.salesforce;

import io.leasehold.sample.salesforce.PubSubApi.ReplayPreset;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.Assert;

/**
 * The topic to read, and the credentials for it.
 *
 * @param endpoint host and port of the Pub/Sub API
 * @param topic the topic's name, such as {@code /event/Order__e}
 * @param instanceUrl the org's My Domain URL, which also issues the tokens
 * @param tenantId the id of the org
 * @param clientId the consumer key for OAuth's client-credentials flow
 * @param clientSecret the consumer secret for that flow
 * @param accessToken a fixed access token, instead of the client id and secret
 * @param startAt where to begin while there is no position
 * @param timeout the limit for getting a token or a schema, and for adding the JSON column
 * @param plaintext turns TLS off, for a fake on this host
 */
@ConfigurationProperties("salesforce")
record SalesforceProperties(
        String endpoint,
        String topic,
        String instanceUrl,
        String tenantId,
        @DefaultValue("") String clientId,
        @DefaultValue("") String clientSecret,
        @DefaultValue("") String accessToken,
        @DefaultValue("earliest") ReplayPreset startAt,
        @DefaultValue("10s") Duration timeout,
        boolean plaintext) {

    private static final String SAFE_FOR_SECRETS =
            "(https://[a-zA-Z0-9.-]+|http://(127\\.0\\.0\\.1|localhost))(:\\d+)?/?";

    SalesforceProperties {
        require("endpoint", endpoint);
        require("topic", topic);
        require("instance-url", instanceUrl);
        require("tenant-id", tenantId);
        if (clientId.isEmpty() && clientSecret.isEmpty()) {
            Assert.hasLength(
                    accessToken,
                    "There are no credentials. Set salesforce.client-id and salesforce.client-secret,"
                            + " or a fixed salesforce.access-token");
            require("access-token", accessToken);
        } else {
            Assert.isTrue(
                    accessToken.isEmpty(),
                    "salesforce.access-token can't be combined with salesforce.client-id or salesforce.client-secret."
                            + " Remove the token, or remove the other two");
            require("client-id", clientId);
            require("client-secret", clientSecret);
            Assert.isTrue(
                    instanceUrl.matches(SAFE_FOR_SECRETS),
                    "salesforce.instance-url is " + instanceUrl.replaceAll("[^/]*@|\\?.*", "...")
                            + ", but the client secret is sent only to an https URL without a path."
                            + " Set it to https://NAME.my.salesforce.com");
        }
        Assert.isTrue(startAt != ReplayPreset.CUSTOM, "Set salesforce.start-at to earliest or latest");
        Assert.isTrue(timeout.toSeconds() > 0, "salesforce.timeout is " + timeout + ". Set it to 1s or more");
    }

    boolean hasFixedToken() {
        return !accessToken.isEmpty();
    }

    /** gRPC would drop a header with a line break, and log its value. */
    static boolean isHeaderText(String value) {
        return value.matches("\\p{Graph}+");
    }

    private static void require(String name, @Nullable String value) {
        Assert.hasLength(value, () -> "Set salesforce." + name + ", which is missing");
        Assert.isTrue(
                isHeaderText(value), () -> "Set salesforce." + name + " to ASCII text without spaces or line breaks");
    }

    /** Omits the credentials. */
    @Override
    public String toString() {
        return topic + " at " + endpoint;
    }
}
