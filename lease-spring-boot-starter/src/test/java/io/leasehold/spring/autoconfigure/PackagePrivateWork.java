package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.LeaderOnly;

/** To be inherited in another package. */
public class PackagePrivateWork {
    @LeaderOnly
    void run() {}
}
