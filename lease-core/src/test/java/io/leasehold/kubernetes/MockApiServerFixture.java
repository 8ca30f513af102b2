package io.leasehold.kubernetes;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;

/**
 * Gives each test class a new {@link MockApiServer}, and each test its own lease name. The server is in a static field, so
 * subclasses can't run in parallel in one JVM.
 */
@NullMarked
abstract class MockApiServerFixture {
    static MockApiServer api;

    final String name = MockApiServer.newName();

    @BeforeAll
    static void startServer() {
        api = new MockApiServer();
    }

    @AfterAll
    static void stopServer() throws Exception {
        api.close();
    }

    @AfterEach
    void endFaultsAndCloseStores() throws Exception {
        api.faultsOver();
        api.closeStores();
    }
}
