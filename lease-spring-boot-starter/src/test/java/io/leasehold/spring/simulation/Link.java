package io.leasehold.spring.simulation;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;

/** The network between one instance and its databases: a proxy for the interfaces of JDBC and of MongoDB's driver. Thread-safe. */
final class Link {
    private static final Pattern REMOTE =
            Pattern.compile("java\\.sql\\.(Connection|\\w*Statement)|com\\.mongodb\\.client\\.\\w+");
    private static final Pattern REQUEST = Pattern.compile(
            "getConnection|execute.*|commit.*|rollback|(insert|update|replace|delete|bulk|findOne|runCommand).*|first|into|iterator|cursor");

    private final AtomicInteger requests = new AtomicInteger();
    private final Set<Session> sessions = ConcurrentHashMap.newKeySet();
    private final Runnable beforeRequest;
    private final boolean repeatableRead;
    private volatile boolean down;
    private volatile @Nullable Thread losesAnswer;
    private Runnable afterCut = () -> {};
    private Supplier<RuntimeException> uncheckedFailure = IllegalStateException::new;

    /** A connection, or a session of MongoDB. Once it is cut, it stays so. */
    private static final class Session {
        private final Object target;
        private volatile boolean cut;

        Session(Object target) {
            this.target = target;
        }

        void cut() {
            cut = true;
            try {
                if (target instanceof Connection connection && !connection.getAutoCommit()) {
                    connection.rollback();
                }
            } catch (SQLException ignored) {
                // The server has closed the connection, or a JTA transaction owns it.
            }
        }
    }

    Link(boolean repeatableRead, Runnable beforeRequest) {
        this.repeatableRead = repeatableRead;
        this.beforeRequest = beforeRequest;
    }

    <T> T to(Class<T> type, T target) {
        return type.cast(proxy(type, target, null));
    }

    /** Sets the exception of a driver that has no checked ones. */
    void failWith(Supplier<RuntimeException> failure) {
        uncheckedFailure = failure;
    }

    /** Sets what keeps a connection that was cut from being used again. It may still hold a lock of its session. */
    void afterCut(Runnable action) {
        afterCut = action;
    }

    void setDown(boolean isDown) {
        down = isDown;
        if (isDown) {
            sessions.forEach(Session::cut);
            afterCut.run();
        }
    }

    boolean isDown() {
        return down;
    }

    boolean isIdle() {
        return requests.get() == 0;
    }

    /** Runs a request that no fault reaches. No time passes meanwhile, even if it waits for a connection. */
    <T> T unhindered(Supplier<T> request) {
        requests.incrementAndGet();
        try {
            return request.get();
        } finally {
            requests.decrementAndGet();
        }
    }

    /** The next commit of this thread succeeds, and then throws, unless a rollback comes first. */
    void loseAnswerToNextCommit() {
        losesAnswer = Thread.currentThread();
    }

    @SuppressWarnings("ReferenceEquality")
    private Object proxy(Class<?> type, Object target, @Nullable Session session) {
        return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {type}, new Calls(target, session));
    }

    private final class Calls implements InvocationHandler {
        private final Object target;
        private final @Nullable Session session;

        Calls(Object target, @Nullable Session session) {
            this.target = target;
            this.session = session;
        }

        @Override
        @SuppressWarnings("ReferenceEquality")
        public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] arguments)
                throws Throwable {
            String name = method.getName();
            if (name.equals("equals")) {
                return proxy == Objects.requireNonNull(arguments)[0];
            }
            Session used = unwrap(arguments);
            boolean remote = REQUEST.matcher(name).matches();
            if (name.matches("rollback|abortTransaction")
                    && Thread.currentThread().equals(losesAnswer)) {
                losesAnswer = null;
            }
            if (remote) {
                beforeRequest.run();
                if (down || (used != null && used.cut)) {
                    throw failure(method);
                }
            } else if (name.equals("close") && session != null && session.target == target) {
                sessions.remove(session);
            }
            Object result = call(method, arguments);
            if (name.startsWith("commit")
                    && used != null
                    && Thread.currentThread().equals(losesAnswer)) {
                losesAnswer = null;
                used.cut();
                afterCut.run();
                throw failure(method);
            }
            return result == null ? null : wrap(method, result, used);
        }

        /** MongoDB's driver takes the session as an argument. */
        private @Nullable Session unwrap(@Nullable Object @Nullable [] arguments) {
            Object first = arguments == null ? null : arguments[0];
            if (arguments != null
                    && first != null
                    && Proxy.isProxyClass(first.getClass())
                    && Proxy.getInvocationHandler(first) instanceof Calls passed) {
                arguments[0] = passed.target;
                return passed.session;
            }
            return session;
        }

        private @Nullable Object call(Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
            requests.incrementAndGet();
            try {
                return AopUtils.invokeJoinpointUsingReflection(
                        target, method, arguments == null ? new Object[0] : arguments);
            } finally {
                requests.decrementAndGet();
            }
        }

        private Object wrap(Method method, Object result, @Nullable Session used) throws SQLException {
            Class<?> type = method.getReturnType();
            if (!type.isInterface() || !REMOTE.matcher(type.getName()).matches()) {
                return result;
            }
            if (used != null || !method.getName().matches("getConnection|startSession")) {
                return proxy(type, result, used);
            }
            if (repeatableRead && result instanceof Connection connection && connection.getAutoCommit()) {
                connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            }
            Session opened = new Session(result);
            sessions.add(opened);
            return proxy(type, result, opened);
        }

        private Exception failure(Method method) {
            return method.getExceptionTypes().length == 0
                    ? uncheckedFailure.get()
                    : new SQLNonTransientConnectionException("The connection is lost", "08006");
        }
    }
}
