package io.leasehold.internal;

import java.net.SocketException;
import java.net.UnknownHostException;
import javax.net.ssl.SSLException;

/**
 * Finds the network error that a library has wrapped. Other causes stay out of messages, because they may quote stored
 * data.
 */
public final class NetworkErrors {
    /** Causes can form a cycle. */
    private static final int DEEPEST = 16;

    private NetworkErrors() {}

    /** Appends the network error among the causes to the message, unless that already names it. */
    public static String addTo(String message, Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < DEEPEST; depth++, cause = cause.getCause()) {
            if (cause instanceof UnknownHostException) {
                // Its message can be just the host name.
                return message.contains("UnknownHostException: ") ? message : message + " (" + cause + ")";
            }
            if (cause instanceof SocketException || cause instanceof SSLException) {
                String text = cause.getMessage() == null ? cause.toString() : cause.getMessage();
                return message.contains(text) ? message : message + " (" + cause + ")";
            }
        }
        return message;
    }
}
