package io.leasehold.spring.transaction;

import com.mongodb.ClientSessionOptions;
import com.mongodb.client.ClientSession;
import io.leasehold.state.StateStore;
import org.jspecify.annotations.Nullable;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.util.ClassUtils;

/** Finds the sessions of a {@link MongoTransactionManager}. Works without Spring Data MongoDB, and then finds none. */
final class MongoSessions {

    private static final boolean IS_AVAILABLE = isPresent("org.springframework.data.mongodb.MongoTransactionManager")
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

    /** A subclass, because the type of the transaction objects is protected. */
    @SuppressWarnings("serial")
    private abstract static class Access extends MongoTransactionManager {

        static @Nullable Object sessionOf(Object transaction) {
            return transaction instanceof MongoTransactionObject mongo ? mongo.getSession() : null;
        }

        static boolean reaches(MongoTransactionManager manager, StateStore store) {
            MongoDatabaseFactory factory = manager.getResourceFactory();
            try (ClientSession session =
                    factory.getSession(ClientSessionOptions.builder().build())) {
                return store.isReachedBySession(session);
            }
        }
    }
}
