package io.leasehold.spring.manual;

import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.verifyNoInteractions;

import io.leasehold.spring.test.LeaseTest;
import io.leasehold.spring.test.TestLease;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

@DirtiesContext
@SuppressWarnings("NullAway.Init")
@SpringBootTest(classes = ShopApplication.class)
@LeaseTest
@TestPropertySource(properties = {"lease.name=reports", "lease.ttl=1h"})
class DailyReportTest {
    @MockitoBean
    ReportSender sender;

    @Test
    void onlyTheLeaderSendsTheReport(TestLease lease, @Autowired DailyReport report) {
        report.send(); // a standby skips the call
        verifyNoInteractions(sender);

        lease.grant();
        report.send();

        lease.revoke();
        report.send();

        verify(sender, times(1)).send(any());
    }
}
