package io.leasehold.spring.transaction;

import com.zaxxer.hikari.HikariDataSource;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.SocketFactory;
import org.jspecify.annotations.NullMarked;

/** Counts how often a thread waits for an answer of its database, and the bytes that all threads send. Public, because the driver creates it. */
@NullMarked
public final class RoundTrips extends SocketFactory {
    private static final ThreadLocal<AtomicInteger> COUNT = ThreadLocal.withInitial(AtomicInteger::new);
    private static final AtomicLong SENT = new AtomicLong();

    /** A pool whose set-up and validation of connections don't count. */
    static HikariDataSource pool(String url) {
        HikariDataSource pool = new HikariDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                int before = COUNT.get().get();
                Connection connection = super.getConnection();
                COUNT.get().set(before);
                return connection;
            }
        };
        pool.setJdbcUrl(url + "&socketFactory=" + RoundTrips.class.getName());
        return pool;
    }

    static int of(Runnable work) {
        COUNT.get().set(0);
        work.run();
        return COUNT.get().get();
    }

    static long bytesSent(Runnable work) {
        long before = SENT.get();
        work.run();
        return SENT.get() - before;
    }

    @Override
    public Socket createSocket() {
        return new CountedSocket();
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException();
    }

    private static final class CountedSocket extends Socket {
        private volatile boolean asked;

        @Override
        public InputStream getInputStream() throws IOException {
            return new FilterInputStream(super.getInputStream()) {
                @Override
                public int read(byte[] bytes, int offset, int length) throws IOException {
                    if (asked) {
                        asked = false;
                        COUNT.get().incrementAndGet();
                    }
                    return in.read(bytes, offset, length);
                }
            };
        }

        @Override
        public OutputStream getOutputStream() throws IOException {
            return new FilterOutputStream(super.getOutputStream()) {
                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                    asked = true;
                    SENT.addAndGet(length);
                    out.write(bytes, offset, length);
                }
            };
        }
    }
}
