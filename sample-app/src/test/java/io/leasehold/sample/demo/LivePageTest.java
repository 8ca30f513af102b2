package io.leasehold.sample.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import org.junit.jupiter.api.Test;

class LivePageTest {
    @Test
    void theDemoServesTheFilesThatThePageLoads() throws Exception {
        String url = new LivePage(List.of()).url();

        assertThat(get(url).body()).contains("?file=js", "?file=css");
        assertThat(get(url + "?file=js").body()).startsWith("'use strict'");
        assertThat(get(url + "?file=css").headers().firstValue("Content-Type")).hasValue("text/css;charset=UTF-8");
    }

    private static HttpResponse<String> get(String url) throws Exception {
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(URI.create(url)).build(), BodyHandlers.ofString(UTF_8));
    }
}
