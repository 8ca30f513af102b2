package io.leasehold.mongodb;

import com.mongodb.client.ClientSession;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;

/**
 * Gives one statement in the application's transaction the timeout of its collection.
 *
 * <p>The driver prefers the transaction's timeout, even if that is unlimited. A timed wait for another thread isn't an
 * option: the session isn't thread-safe, and a late thread could send a checkpoint outside the transaction.
 */
final class SessionView {

    private SessionView() {}

    /**
     * Returns a view that hides the session's timeout. It is a proxy, because new drivers add methods to the interface.
     */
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
