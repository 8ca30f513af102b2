package io.leasehold.spring.transaction;

import com.mongodb.ClientSessionOptions;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.connection.ServerDescription;
import io.leasehold.state.StateStore;
import org.bson.Document;
import org.jspecify.annotations.Nullable;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.util.ClassUtils;

/** Finds the sessions of a {@link MongoTransactionManager}. Works without Spring Data MongoDB, and then finds none. */
final class MongoSessions {

    static final boolean IS_AVAILABLE = isPresent("org.springframework.data.mongodb.MongoTransactionManager")
            && isPresent("com.mongodb.client.ClientSession");

    private MongoSessions() {}

    private static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, MongoSessions.class.getClassLoader());
    }

    static boolean isManager(Object manager) {
        return IS_AVAILABLE && manager instanceof MongoTransactionManager;
    }

    /** The session of a manager's transaction object; null if it is another kind of transaction. */
    static @Nullable Object sessionOf(Object transaction) {
        return IS_AVAILABLE ? Access.sessionOf(transaction) : null;
    }

    /** Whether the transactions of a manager can include a state. Does no I/O. */
    static boolean reaches(Object manager, StateStore store) {
        return Access.reaches((MongoTransactionManager) manager, store);
    }

    /** Whether the driver knows the session's server as a standalone one, which refuses transactions. Does no I/O. */
    static boolean isStandalone(Object session) {
        return Access.isStandalone((ClientSession) session);
    }

    /** Like {@link #isStandalone}, for a manager. Waits for the server. */
    static boolean askIsStandalone(Object manager) {
        return Access.askIsStandalone((MongoTransactionManager) manager);
    }

    /** A subclass, because the type of the transaction objects is protected. */
    @SuppressWarnings("serial")
    private abstract static class Access extends MongoTransactionManager {

        static @Nullable Object sessionOf(Object transaction) {
            return transaction instanceof MongoTransactionObject mongo ? mongo.getSession() : null;
        }

        static boolean reaches(MongoTransactionManager manager, StateStore store) {
            try (ClientSession session = newSession(manager)) {
                return store.isReachedBySession(session);
            }
        }

        static boolean isStandalone(ClientSession session) {
            return session.getOriginator() instanceof MongoClient client
                    && client.getClusterDescription().getServerDescriptions().stream()
                            .anyMatch(ServerDescription::isStandAlone);
        }

        static boolean askIsStandalone(MongoTransactionManager manager) {
            try (ClientSession session = newSession(manager)) {
                // Not the factory's database, which may depend on a tenant.
                if (session.getOriginator() instanceof MongoClient client) {
                    client.getDatabase("admin").runCommand(new Document("ping", 1));
                }
                return isStandalone(session);
            }
        }

        private static ClientSession newSession(MongoTransactionManager manager) {
            return manager.getResourceFactory()
                    .getSession(ClientSessionOptions.builder().build());
        }
    }
}
