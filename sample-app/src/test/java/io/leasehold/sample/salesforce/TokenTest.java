package io.leasehold.sample.salesforce;

import static io.leasehold.sample.salesforce.FakeSalesforce.TOKEN;
import static io.leasehold.sample.salesforce.FakeSalesforce.ids;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.leasehold.LeaderLease;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.context.ConfigurableApplicationContext;

/** The subscriber with OAuth's client-credentials flow. */
@Tag("slow")
class TokenTest extends SubscriberFixture {
    private static final String FAILED = "stream salesforce failed";

    private final FakeLogin login = salesforce.login;

    @BeforeEach
    void useClientCredentials() {
        properties.putAll(login.properties());
    }

    @Test
    void aStandbyTakesOverAfterTheFirstTokenHasExpired(CapturedOutput output) {
        // On H2, the standby finds the release only when it polls.
        properties.put("lease.renew-interval", "4s");
        salesforce.publish(2);
        ConfigurableApplicationContext leader = start();
        awaitPosition(leader, 2);
        ConfigurableApplicationContext standby = start();
        assertThat(login.requests()).isEqualTo(1);

        login.expireTokens();
        leader.close();
        salesforce.publish(2);

        awaitPosition(standby, 4);
        assertThat(stored()).isEqualTo(ids(1, 4));
        assertThat(salesforce.starts()).containsExactly("EARLIEST", "CUSTOM 2");
        assertThat(login.requests()).isEqualTo(2);
        assertThat(output).doesNotContain(FAILED);
    }

    @Test
    void aTokenIsKeptUntilItExpiresWhichIsNoFailure(CapturedOutput output) {
        salesforce.publish(1);
        ConfigurableApplicationContext leader = start();
        awaitPosition(leader, 1);
        salesforce.completeCalls();
        salesforce.publish(1);
        awaitPosition(leader, 2);
        assertThat(login.requests()).isEqualTo(1);

        // In mid-stream.
        salesforce.expireSessions();
        salesforce.publish(1);
        awaitPosition(leader, 3);
        // Between two calls.
        login.expireTokens();
        salesforce.completeCalls();
        salesforce.publish(1);
        awaitPosition(leader, 4);
        // Found by GetSchema.
        login.expireTokens();
        salesforce.schemas.add("schema 2", FakeSchemas.ORDER);
        salesforce.publish("schema 2", salesforce.payload(5));
        awaitPosition(leader, 5);

        assertThat(stored()).isEqualTo(ids(1, 5));
        assertThat(storedJson()).doesNotContainNull();
        assertThat(salesforce.starts())
                .containsExactly("EARLIEST", "CUSTOM 1", "CUSTOM 2", "UNAUTHENTICATED", "CUSTOM 3", "CUSTOM 4");
        assertThat(login.requests()).isEqualTo(4);
        assertThat(output).doesNotContain(FAILED);
    }

    @Test
    void eachRefusalOfANewTokenIsAFailureWithABackOff(CapturedOutput output) {
        login.answerNextRequest(exchange -> FakeLogin.send(exchange, 503, "<html>"));
        salesforce.refuseNextCall(Status.UNAUTHENTICATED, FakeLogin.AUTH_ERROR);
        salesforce.schemas.failNextCall(Status.UNAUTHENTICATED);
        salesforce.publish(1);

        awaitPosition(start(), 1);

        assertThat(login.requests()).isEqualTo(4);
        assertThat(output).contains("status 503", "refuses a new token", FAILED + ", attempt 3");
        assertThat(storedJson()).containsExactly(salesforce.json(1));
    }

    @Test
    void anExpiredFixedTokenIsAFailureThatNamesTheRemedy(CapturedOutput output) {
        properties.clear();
        properties.putAll(salesforce.properties());
        salesforce.publish(1);
        awaitPosition(start(), 1);

        salesforce.expireSessions();

        await(() -> output.getAll().contains("Replace it, or set salesforce.client-id"));
        assertThat(output).contains(FAILED + ", attempt 1");
        assertThat(login.requests()).isZero();
    }

    @Test
    void aStepDownDoesNotWaitForTheToken(CapturedOutput output) {
        login.answerNextRequest(exchange -> {});
        ConfigurableApplicationContext leader = start();
        await(() -> login.requests() == 1);

        leader.getBean(LeaderLease.class).stepDown();

        await(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("lease-stream-salesforce")));
        assertThat(salesforce.starts()).isEmpty();
        assertThat(output).doesNotContain(FAILED);
    }

    @Test
    void theTimeLimitCoversTheBodyOfTheAnswer() {
        properties.put("salesforce.timeout", "1s");
        login.answerNextRequest(exchange -> {
            exchange.sendResponseHeaders(200, 100);
            exchange.getResponseBody().flush();
        });

        assertThatThrownBy(new Login(bind())::newSession).hasMessageContaining("within salesforce.timeout, PT1S");
    }

    @Test
    void aWrongSecretIsReportedWithSalesforcesReason() {
        properties.put("salesforce.client-secret", "wrong");

        assertThatThrownBy(new Login(bind())::newSession)
                .hasMessageContainingAll(
                        "400", "invalid_client: invalid client credentials", "salesforce.client-secret");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            200 | {"access_token":"$TOKEN\\n"}
            200 | {"access_token":$TOKEN}
            200 | {"access_token":null}
            200 | ''
            500 | {"access_token":"$TOKEN"}
            400 | {"error":"invalid_client","error_description":"$SECRET is wrong"}
            307 | ''
            """)
    void anUnusableAnswerIsNeitherQuotedNorFollowed(int status, String body) {
        login.answerNextRequest(exchange -> {
            exchange.getResponseHeaders().add("Location", "/services/oauth2/token");
            FakeLogin.send(exchange, status, body.replace("$TOKEN", TOKEN).replace("$SECRET", FakeLogin.SECRET));
        });

        assertThatThrownBy(new Login(bind())::newSession)
                .isInstanceOf(IOException.class)
                .hasNoCause()
                .hasMessageContaining("status " + status)
                .hasMessageNotContainingAny(TOKEN, FakeLogin.SECRET_PART);
        assertThat(login.requests()).isEqualTo(1);
    }

    @Test
    void noToStringShowsACredential() throws Exception {
        assertThat(bind() + " " + new Login(bind()).newSession()).doesNotContain(TOKEN, FakeLogin.SECRET_PART);
    }

    /** Only binds the properties, so no URL is called. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            client-id     | ''                          | Set salesforce.client-id, which is missing
            client-secret | ''                          | Set salesforce.client-secret, which is missing
            client-secret | consumer-secret 2           | Set salesforce.client-secret to ASCII text
            access-token  | token                       | Remove the token
            instance-url  | http://org.invalid          | is http://org.invalid, but
            instance-url  | http://localhost.invalid    | only to an https URL
            instance-url  | http://localhost@a.invalid  | only to an https URL
            instance-url  | org.invalid                 | only to an https URL
            instance-url  | https://a.invalid/token?consumer-secret | without a path
            timeout       | 0s                          | salesforce.timeout is PT0S
            """)
    void aWrongPropertyIsNamed(String name, String value, String message) {
        properties.put("salesforce." + name, value);

        assertThatThrownBy(this::bind)
                .rootCause()
                .hasMessageContainingAll("salesforce." + name, message)
                .hasMessageNotContaining(FakeLogin.SECRET_PART);
    }

    @Test
    void aMyDomainUrlIsAcceptedAndAFixedTokenTakesAnyUrl() {
        properties.put("salesforce.instance-url", "https://acme--test.sandbox.my.invalid");
        assertThat(bind().hasFixedToken()).isFalse();

        properties.keySet().removeAll(login.properties().keySet());
        properties.putAll(Map.of("salesforce.instance-url", "org.invalid/path", "salesforce.access-token", TOKEN));
        assertThat(bind().hasFixedToken()).isTrue();
    }

    @Test
    void withoutCredentialsBothKindsAreNamed() {
        properties.keySet().removeIf(name -> name.contains("client") || name.contains("token"));

        assertThatThrownBy(this::bind)
                .rootCause()
                .hasMessageContainingAll("client-id", "client-secret", "access-token");
    }

    @Test
    void aFailedStartDoesNotLogTheSecret(CapturedOutput output) {
        properties.put("salesforce.access-token", TOKEN);

        assertThatThrownBy(this::start).rootCause().hasMessageContaining("can't be combined");
        assertThat(output).doesNotContain(FakeLogin.SECRET_PART);
    }

    private SalesforceProperties bind() {
        return new Binder(new MapConfigurationPropertySource(properties))
                .bind("salesforce", SalesforceProperties.class)
                .get();
    }
}
