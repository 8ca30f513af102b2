package io.leasehold.faults;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Reserves TCP ports for server processes. The ports are below the ephemeral range, so no other socket gets one by chance while its
 * server is down. Binding the UDP port of the same number excludes the other test JVMs.
 */
public final class Ports {
    private static final int FIRST = 21_000;
    private static final int LAST = 22_000;
    private static final List<DatagramSocket> RESERVED = new ArrayList<>();

    private Ports() {}

    /** Returns a loopback port that stays reserved until this JVM exits. */
    public static synchronized int reserve() {
        InetAddress local = InetAddress.getLoopbackAddress();
        for (int port = FIRST + RESERVED.size(); port <= LAST; port++) {
            try {
                RESERVED.add(new DatagramSocket(port, local));
                new ServerSocket(port, 1, local).close();
                return port;
            } catch (IOException e) {
                // The port is in use.
            }
        }
        throw new IllegalStateException("No port from " + FIRST + " to " + LAST + " is free");
    }
}
