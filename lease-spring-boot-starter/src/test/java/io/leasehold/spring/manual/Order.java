package io.leasehold.spring.manual;

record Order(long number, String text) {}
