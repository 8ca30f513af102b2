package io.leasehold;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Loopback ports for servers that bind them later, or again after a restart. They lie below the range from which the system
 * assigns ports. A UDP socket with the same number keeps other test processes from choosing one, until this process ends.
 */
public final class ReservedPorts {
    private static final int FIRST = 14_000;
    private static final int LAST = 15_000;

    @SuppressWarnings("ModifiedButNotUsed") // An unreachable socket would be closed.
    private static final List<DatagramSocket> RESERVATIONS = new ArrayList<>();

    private ReservedPorts() {}

    public static synchronized int next() {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        for (int port = FIRST; port <= LAST; port++) {
            try {
                RESERVATIONS.add(new DatagramSocket(port, loopback));
                new ServerSocket(port, 1, loopback).close();
                return port;
            } catch (IOException e) {
                // Reserved or in use.
            }
        }
        throw new IllegalStateException("No port from " + FIRST + " to " + LAST + " is free");
    }
}
