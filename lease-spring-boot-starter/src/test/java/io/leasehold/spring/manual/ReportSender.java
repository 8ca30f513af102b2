package io.leasehold.spring.manual;

import java.time.LocalDate;

interface ReportSender {
    void send(LocalDate day);
}
