package io.leasehold.spring.transaction;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The successor closes the connection of a handler that has outlasted its term. */
@NullMarked
class ErrorChannelOnServersTest {

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB"})
    void aClosedConnectionIsARefusal(Database server) throws Exception {
        new ErrorChannelTest().assertRefusedAfterTakeover(server.create());
    }
}
