package io.leasehold.nfs;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Relays NFS 3 to the local server, and can hold back the reply to a silly rename. The server has then renamed the open
 * file to {@code .nfsXXXX}, but the client doesn't send the rename that replaces it. All other calls go on.
 */
final class StallingRelay {
    private static final int NFS_PORT = 2049;
    private static final int RENAME = 14;

    // Offsets in an RPC record, which begins with its length.
    private static final int CALL_ID = 4;
    private static final int PROCEDURE = 24;

    private record Stall(String name, CompletableFuture<Void> end) {}

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final Map<Integer, Stall> stalledCalls = new ConcurrentHashMap<>();
    private volatile Stall stall = new Stall("", CompletableFuture.completedFuture(null));

    StallingRelay() throws IOException {
        inBackground(this::accept);
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Stalls the silly renames of all files with exactly this name, until {@link #resume()}. */
    void stall(String name) {
        stall = new Stall(name, new CompletableFuture<>());
    }

    void resume() {
        stall.end().complete(null);
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), NFS_PORT);
                inBackground(() -> readRecords(client, call -> forwardCall(call, server)));
                inBackground(() -> readRecords(server, reply -> forwardReply(reply, client)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void forwardCall(byte[] call, Socket server) {
        Stall current = stall;
        if (isSillyRename(call, current.name())) {
            stalledCalls.put(intAt(call, CALL_ID), current);
        }
        send(call, server);
    }

    private void forwardReply(byte[] reply, Socket client) {
        Stall stalled = stalledCalls.remove(intAt(reply, CALL_ID));
        if (stalled == null) {
            send(reply, client);
        } else {
            inBackground(() -> {
                stalled.end().join();
                send(reply, client);
            });
        }
    }

    private static boolean isSillyRename(byte[] call, String name) {
        String text = new String(call, StandardCharsets.ISO_8859_1);
        String lengthAndName = "\0\0\0" + (char) name.length() + name;
        return intAt(call, PROCEDURE) == RENAME && text.contains(lengthAndName) && text.contains(".nfs");
    }

    /** Linux sends each record as one fragment. The highest bit of its length marks it as the last. */
    private static void readRecords(Socket socket, Consumer<byte[]> action) {
        try (DataInputStream in = new DataInputStream(socket.getInputStream())) {
            socket.setTcpNoDelay(true);
            while (true) {
                int header = in.readInt();
                int length = header & Integer.MAX_VALUE;
                byte[] record = new byte[Integer.BYTES + length];
                ByteBuffer.wrap(record).putInt(header);
                in.readFully(record, Integer.BYTES, length);
                action.accept(record);
            }
        } catch (IOException ignored) {
            // The connection has ended. A client that is still mounted connects again.
        }
    }

    private synchronized void send(byte[] record, Socket socket) {
        try {
            socket.getOutputStream().write(record);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int intAt(byte[] record, int offset) {
        return ByteBuffer.wrap(record).getInt(offset);
    }

    static void inBackground(Runnable task) {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
    }
}
