package io.leasehold.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@WebMvcTest(properties = {"lease.name=orders", "lease.store=jdbc", "lease.listeners=prices"})
@ContextConfiguration(classes = WebMvcSliceTest.Application.class)
@LeaseTest
@TestPropertySource(properties = "lease.ttl=1h")
@DirtiesContext
class WebMvcSliceTest {
    @Test
    void aControllerSeesTheLeaseOfTheTest(TestLease lease, @Autowired MockMvcTester mvc) {
        assertThat(mvc.get().uri("/leads")).hasBodyTextEqualTo("false");
        lease.grant();
        assertThat(mvc.get().uri("/leads")).hasBodyTextEqualTo("true");
    }

    @Test
    void aControllerFencesWithoutATransactionManager(TestLease lease, @Autowired MockMvcTester mvc) {
        lease.grant();
        assertThat(mvc.post().uri("/orders")).hasStatusOk();
        lease.revoke();
        assertThat(mvc.post().uri("/orders")).failure().hasRootCauseInstanceOf(NotHolderException.class);
    }

    @RestController
    static class LeaderController {
        private final LeaderLease lease;

        LeaderController(LeaderLease lease) {
            this.lease = lease;
        }

        @GetMapping("/leads")
        boolean leads() {
            return lease.isHeld();
        }

        @PostMapping("/orders")
        @Transactional
        public void store() {
            lease.state().fence();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(LeaderController.class)
    static class Application {}
}
