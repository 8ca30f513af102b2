package io.leasehold.spring.manual;

interface TenantMailer {
    void sendReport(String tenant);
}
