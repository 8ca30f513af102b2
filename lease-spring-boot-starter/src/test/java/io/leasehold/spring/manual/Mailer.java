package io.leasehold.spring.manual;

interface Mailer {
    void send(String text);
}
