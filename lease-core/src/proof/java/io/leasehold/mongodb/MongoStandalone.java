package io.leasehold.mongodb;

import java.util.List;

/** A real MongoDB server without a replica set, on the loopback address. */
public final class MongoStandalone implements AutoCloseable {
    private final MongoProcess server = new MongoProcess(List.of());

    /** Returns when the server accepts connections. */
    public MongoStandalone() {
        server.awaitStart();
        server.createRoot(1);
    }

    /** The connection string, with dummy credentials and without a database. */
    public String uri() {
        return MongoReplicaSet.directUri(server.port());
    }

    /** Kills the server and deletes its data. */
    @Override
    public void close() {
        server.close();
    }
}
