package io.leasehold.sample.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.test.LeaseTest;
import io.leasehold.spring.test.TestLease;
import io.leasehold.state.LeaderState;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.TestPropertySource;

/** The application with an embedded broker and database, and a lease that the test gives and takes. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = {
            "spring.artemis.mode=embedded",
            "spring.artemis.embedded.enabled=true",
            "spring.datasource.url=jdbc:h2:mem:orders;MODE=PostgreSQL"
        })
@ActiveProfiles("replica")
@LeaseTest
@TestPropertySource(properties = "lease.ttl=1h")
class OrderReaderTest {
    @Autowired
    private OrderReader reader;

    @Autowired
    private JdbcClient jdbc;

    @Autowired
    private LeaderState state;

    @Test
    void anOrderIsStoredOnceAndInItsOrder(TestLease lease) {
        var unused = lease.grant();
        reader.receive("first", 1);
        reader.receive("first again", 1);
        reader.receive("behind a gap", 3);
        reader.receive("second", 2);

        assertThat(jdbc.sql("select text from orders order by number")
                        .query(String.class)
                        .list())
                .containsExactly("first", "second");
        assertThat(state.get("orders")).contains("2");
    }
}
