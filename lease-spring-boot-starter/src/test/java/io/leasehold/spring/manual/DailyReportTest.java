package io.leasehold.spring.manual;

import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.verifyNoInteractions;

import io.leasehold.spring.test.LeaseTest;
import io.leasehold.spring.test.TestLease;
import java.time.Instant;
import java.time.LocalDate;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

@DirtiesContext
@SuppressWarnings("NullAway.Init")
@SpringBootTest(classes = ShopApplication.class, properties = "lease.name=reports")
@LeaseTest
class DailyReportTest {
    @MockitoBean
    ReportSender sender;

    @Test
    void onlyTheLeaderSendsTheReport(TestLease lease, @Autowired DailyReport report) {
        lease.holdSchedules();
        Instant evening = Instant.parse("2026-03-01T22:00:00Z");

        lease.runJob(evening, report::send); // a standby skips the run
        verifyNoInteractions(sender);

        lease.grant();
        lease.runJob(evening, report::send);

        lease.revoke();
        lease.runJob(evening, report::send);

        verify(sender, times(1)).send(LocalDate.of(2026, 3, 1));
    }
}
