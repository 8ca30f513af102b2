package io.leasehold.sample.salesforce;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Gets an access token with OAuth's client-credentials flow, unless the token is fixed. Thread-safe. */
final class Login {
    record Session(String accessToken, String instanceUrl) {
        /** Omits the access token. */
        @Override
        public String toString() {
            return instanceUrl;
        }
    }

    /** Follows no redirects. Unlike Spring's RestClient, it doesn't log the form at debug. */
    private final HttpClient http = HttpClient.newHttpClient();

    private final ObjectMapper mapper = new ObjectMapper();
    private final SalesforceProperties salesforce;

    Login(SalesforceProperties salesforce) {
        this.salesforce = salesforce;
    }

    Session newSession() throws IOException, InterruptedException {
        if (salesforce.hasFixedToken()) {
            return new Session(salesforce.accessToken(), salesforce.instanceUrl());
        }
        HttpResponse<String> response = requestToken();
        JsonNode answer = parse(response.body());
        Session session = new Session(
                answer.path("access_token").asText(""),
                answer.path("instance_url").asText(salesforce.instanceUrl()));
        if (response.statusCode() == 200 && SalesforceProperties.isHeaderText(session.accessToken())) {
            return session;
        }
        String error = answer.path("error").asText("no error code") + ": "
                + answer.path("error_description").asText("no description");
        throw new IOException(response.uri() + " answered with status " + response.statusCode()
                + " and no usable token (" + error.replace(salesforce.clientSecret(), "...")
                + "). Check salesforce.client-id, salesforce.client-secret, and that salesforce.instance-url is the"
                + " org's My Domain URL");
    }

    private HttpResponse<String> requestToken() throws IOException, InterruptedException {
        String form = "grant_type=client_credentials&client_id=" + URLEncoder.encode(salesforce.clientId(), UTF_8)
                + "&client_secret=" + URLEncoder.encode(salesforce.clientSecret(), UTF_8);
        URI uri = URI.create(salesforce.instanceUrl()).resolve("/services/oauth2/token");
        Future<HttpResponse<String>> response = http.sendAsync(
                HttpRequest.newBuilder(uri)
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .POST(HttpRequest.BodyPublishers.ofString(form))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        try {
            // The request's own timeout wouldn't cover the body of the answer.
            return response.get(salesforce.timeout().toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new IOException(uri + " didn't answer within salesforce.timeout, " + salesforce.timeout(), e);
        } catch (ExecutionException e) {
            throw new IOException("The request to " + uri + " failed", e.getCause());
        } finally {
            response.cancel(true);
        }
    }

    private JsonNode parse(String body) {
        try {
            return mapper.readTree(body);
        } catch (JsonProcessingException mayQuoteTheToken) {
            return mapper.missingNode();
        }
    }
}
