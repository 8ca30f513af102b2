package io.leasehold.bench;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import javax.net.SocketFactory;

/** Counts what one pool exchanges with PostgreSQL, without the headers of TCP. Public, because the driver creates it. */
public final class Wire extends SocketFactory {
    private static final Map<String, Counters> POOLS = new ConcurrentHashMap<>();

    /** A round trip begins with the first write after an answer. */
    record Traffic(long roundTrips, long sent, long received) {
        Traffic since(Traffic before) {
            return new Traffic(roundTrips - before.roundTrips, sent - before.sent, received - before.received);
        }
    }

    private record Counters(LongAdder roundTrips, LongAdder sent, LongAdder received) {}

    private final Counters counters;

    public Wire(String pool) {
        counters = counters(pool);
    }

    /** A pool with HikariCP's defaults, apart from its size. */
    static HikariDataSource pool(String name, int size) {
        HikariConfig config = new HikariConfig();
        config.setPoolName(name);
        config.setJdbcUrl(Server.POSTGRES.address());
        config.setUsername("postgres");
        config.setMaximumPoolSize(size);
        config.addDataSourceProperty("socketFactory", Wire.class.getName());
        config.addDataSourceProperty("socketFactoryArg", name);
        return new HikariDataSource(config);
    }

    static Traffic traffic(HikariDataSource pool) {
        Counters now = counters(pool.getPoolName());
        return new Traffic(now.roundTrips.sum(), now.sent.sum(), now.received.sum());
    }

    private static Counters counters(String pool) {
        return POOLS.computeIfAbsent(pool, unused -> new Counters(new LongAdder(), new LongAdder(), new LongAdder()));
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

    private final class CountedSocket extends Socket {
        private volatile boolean answered = true;

        @Override
        public InputStream getInputStream() throws IOException {
            return new FilterInputStream(super.getInputStream()) {
                @Override
                public int read() throws IOException {
                    byte[] one = new byte[1];
                    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
                }

                @Override
                public int read(byte[] bytes, int offset, int length) throws IOException {
                    int count = in.read(bytes, offset, length);
                    if (count > 0) {
                        answered = true;
                        counters.received.add(count);
                    }
                    return count;
                }
            };
        }

        @Override
        public OutputStream getOutputStream() throws IOException {
            return new FilterOutputStream(super.getOutputStream()) {
                @Override
                public void write(int value) throws IOException {
                    write(new byte[] {(byte) value}, 0, 1);
                }

                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                    if (answered) {
                        answered = false;
                        counters.roundTrips.increment();
                    }
                    counters.sent.add(length);
                    out.write(bytes, offset, length);
                }
            };
        }
    }
}
