package io.leasehold.mongodb;

import com.mongodb.client.ClientSession;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;

/**
 * Gives one statement in the application's transaction the timeout of its collection.
 *
 * <p>The driver prefers the transaction's timeout, even if that is unlimited. The statement can't run on a thread that is
 * abandoned either: the session isn't thread-safe, and a late thread could send a checkpoint outside the transaction.
 */
final class SessionView {

    private SessionView() {}

    /** The same session and transaction. A proxy, because the driver adds methods to the interface. */
    static ClientSession withoutTimeout(ClientSession session) {
        return (ClientSession) Proxy.newProxyInstance(
                ClientSession.class.getClassLoader(),
                new Class<?>[] {ClientSession.class},
                (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("getTimeoutContext") ? null : method.invoke(session, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
    }
}
