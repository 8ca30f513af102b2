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
public abstract class MockApiServerFixture {
    protected static MockApiServer api;

    protected final String name = MockApiServer.newName();

    @BeforeAll
    protected static void startServer() {
        api = new MockApiServer();
    }

    @AfterAll
    protected static void stopServer() throws Exception {
        api.close();
    }

    @AfterEach
    protected void endFaultsAndCloseStores() throws Exception {
        api.faultsOver();
        api.closeStores();
    }
}
