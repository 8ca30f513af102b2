package io.leasehold.faults;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy before a server on this host, that loses, delays and holds up what passes. Safe for use by several threads.
 */
public final class FaultProxy implements AutoCloseable {
    private static final InetAddress LOCAL = InetAddress.getLoopbackAddress();

    private final int target;
    private final List<FaultLink> links = new CopyOnWriteArrayList<>();
    private final ServerSocket listening = new ServerSocket(0, 50, LOCAL);
    private volatile boolean down;
    private final AtomicReference<@Nullable String> toHold = new AtomicReference<>();
    private final AtomicInteger refused = new AtomicInteger();
    private volatile boolean dripped;
    private volatile boolean swallowing;
    private volatile List<FaultLink> forgotten = List.of();
    private final AtomicBoolean cutting = new AtomicBoolean();
    private volatile boolean swallowingNotices;
    private volatile Duration dripPause = Duration.ZERO;
    private volatile CountDownLatch dripping = new CountDownLatch(0);
    private volatile int repliesLost;
    private volatile Duration latency = Duration.ZERO;
    private final LongAdder roundTrips = new LongAdder();

    /**
     * A proxy that passes everything on.
     *
     * @param target the server's port
     */
    public FaultProxy(int target) throws IOException {
        this.target = target;
        daemon("proxy-accept", this::accept);
    }

    /** The port to connect to instead of the server's. */
    public int port() {
        return listening.getLocalPort();
    }

    public long openConnections() {
        return links.stream().filter(FaultLink::isOpen).count();
    }

    /**
     * The server is down: connections are cut, and so are new ones, at once. They are not refused, because a client that
     * tries again and again on one host comes to connect to itself, and then has the port.
     */
    public synchronized void down() {
        down = true;
        links.forEach(FaultLink::cut);
        links.clear();
    }

    /** The server is up again. */
    public void up() {
        down = false;
    }

    /** From now on requests reach the server and replies are lost, on every connection; none is closed. */
    public void swallowReplies() {
        swallowing = true;
    }

    /** The open connections lose their replies, and new ones work, as behind a firewall that has lost its state. */
    public void swallowRepliesOfOpenConnections() {
        forgotten = List.copyOf(links);
    }

    /** The next reply is lost, and its connection is cut. */
    public void cutNextReply() {
        cutting.set(true);
    }

    /** From now on replies are lost on connections that have subscribed to notices; none is closed. */
    public void swallowNotices() {
        swallowingNotices = true;
    }

    /** From now on replies pass one byte at a time, on every connection, with such a pause before each, and never end. */
    public void drip(Duration pause) {
        dripPause = pause;
        dripping = new CountDownLatch(1);
    }

    /** From now on each round trip takes at least this much longer. */
    public void addLatency(Duration perRoundTrip) {
        latency = perRoundTrip;
    }

    /** A round trip begins with a connection's first request, and with the first request after each reply. */
    public long roundTrips() {
        return roundTrips.sum();
    }

    void beginRoundTrip() {
        roundTrips.increment();
        LockSupport.parkNanos(latency.toNanos());
    }

    /** How many pieces of replies were lost so far. */
    public int repliesLost() {
        return repliesLost;
    }

    /** How many connections were cut at once because the server was down. */
    public int refused() {
        return refused.get();
    }

    /** Whether a reply has begun to drip. */
    public boolean hasDripped() {
        return dripped;
    }

    /** The next request that contains the text waits here, even if its client disconnects. Other connections are not affected. */
    public void holdNextRequest(String text) {
        toHold.set(text);
    }

    boolean holds(String request) {
        String text = toHold.get();
        return text != null && request.contains(text) && toHold.compareAndSet(text, null);
    }

    /** Disconnects the client of the held request. The result completes when the server has answered or dropped that request. */
    public Future<Void> disconnectHeldClient() throws IOException {
        return links.stream()
                .filter(FaultLink::holdsSomething)
                .findFirst()
                .orElseThrow()
                .disconnectClient();
    }

    /** Whether something waits. */
    public boolean holdsRequests() {
        return links.stream().anyMatch(FaultLink::holdsSomething);
    }

    /** What waits reaches the server, and nothing waits any more. */
    public synchronized void deliver() throws IOException {
        toHold.set(null);
        for (FaultLink link : links) {
            link.deliver();
        }
    }

    /** Everything passes again; connections that lost replies are cut. */
    public synchronized void heal() throws IOException {
        cutting.set(false);
        swallowingNotices = false;
        dripping.countDown();
        if (swallowing) {
            swallowing = false;
            links.forEach(FaultLink::cut);
            links.clear();
        }
        deliver();
        up();
    }

    @Override
    public void close() throws IOException {
        down();
        dripping.countDown();
        listening.close();
    }

    /** Whether a reply passes; if not, it is lost. */
    boolean passes(FaultLink link) {
        if (cutting.getAndSet(false)) {
            countLost();
            link.cut();
            return false;
        }
        if (swallowing || forgotten.contains(link) || (swallowingNotices && link.carriesNotices())) {
            countLost();
            return false;
        }
        return true;
    }

    /** Waits before a byte of a reply, if there is to be a pause; returns whether there was one, all of it. */
    boolean drips(boolean last) throws InterruptedException {
        if (dripping.getCount() > 0) {
            dripped = true;
        }
        return !dripping.await(last ? Long.MAX_VALUE : dripPause.toMillis(), TimeUnit.MILLISECONDS);
    }

    private synchronized void countLost() {
        repliesLost++;
    }

    private void accept() {
        while (!listening.isClosed()) {
            try {
                connect(listening.accept());
            } catch (SocketException e) {
                return;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private synchronized void connect(Socket client) throws IOException {
        if (down) {
            refused.incrementAndGet();
            client.close();
            return;
        }
        try {
            FaultLink link = new FaultLink(this, client, new Socket(LOCAL, target));

            links.add(link);
            link.start();
        } catch (IOException e) {
            client.close();
        }
    }

    static void daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }
}
