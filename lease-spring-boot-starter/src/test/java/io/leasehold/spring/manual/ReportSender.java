package io.leasehold.spring.manual;

interface ReportSender {
    void send();
}
