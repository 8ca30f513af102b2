package io.leasehold.spring.endpoint;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.support.PartitionedApplication;
import java.net.http.HttpResponse;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("full")
@NullMarked
class PagePollTest {
    @ParameterizedTest
    @ValueSource(strings = {"servlet", "reactive"})
    void onlyAPollOfThePageClosesItsConnection(String type) throws Exception {
        try (PartitionedApplication application = PartitionedApplication.start(
                PartitionedApplication.newDatabase(),
                new PartitionedApplication.Work(),
                "spring.main.web-application-type=" + type)) {
            HttpResponse<String> poll = application.get("/lease?reconnect");

            assertThat(poll.statusCode()).isEqualTo(200);
            assertThat(poll.headers().allValues("Connection")).contains("close");
            assertThat(application.get("/lease").headers().allValues("Connection"))
                    .doesNotContain("close");
        }
    }
}
