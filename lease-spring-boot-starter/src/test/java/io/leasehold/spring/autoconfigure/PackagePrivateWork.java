package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;

import io.leasehold.spring.LeaderOnly;

/** To be inherited in another package. */
public class PackagePrivateWork {
    @LeaderOnly(onStandby = SKIP)
    void run() {}
}
