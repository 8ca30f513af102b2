package io.leasehold.spring.manual;

import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class ReportRequests {
    private final JdbcClient jdbc;

    ReportRequests(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @PostMapping("/admin/reports/{tenant}")
    ResponseEntity<Void> request(@PathVariable String tenant) {
        int rows = jdbc.sql("update report_schedule set next_run = ? where tenant = ?")
                .params(OffsetDateTime.now(ZoneOffset.UTC), tenant)
                .update();
        return new ResponseEntity<>(rows == 0 ? HttpStatus.NOT_FOUND : HttpStatus.ACCEPTED);
    }
}
