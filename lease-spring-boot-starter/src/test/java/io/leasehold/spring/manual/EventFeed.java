package io.leasehold.spring.manual;

import java.io.IOException;
import java.util.Optional;

interface EventFeed {
    record Event(String id, String text) {}

    interface Connection extends AutoCloseable {
        /** Blocks until there is an event. Throws if the connection is closed. */
        Event next() throws IOException;

        @Override
        void close();
    }

    Connection openAfter(Optional<String> position) throws IOException;
}
