package io.leasehold.upgrade;

import java.util.Map;

/** An empty directory, database or server for one test. Its contents are read and written without Leasehold. */
interface Storage extends AutoCloseable {

    /** The address for {@link StoreClient}. */
    String address();

    Map<String, String> dump() throws Exception;

    void load(Map<String, String> contents) throws Exception;

    /** Does what an operator has to do before an upgrade from format 1. */
    default void migrate() throws Exception {}

    @Override
    default void close() {}
}
