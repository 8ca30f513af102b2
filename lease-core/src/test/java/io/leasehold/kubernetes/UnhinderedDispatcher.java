package io.leasehold.kubernetes;

import io.fabric8.mockwebserver.http.Dispatcher;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import io.fabric8.mockwebserver.http.Response;
import io.fabric8.mockwebserver.http.WebSocket;
import io.fabric8.mockwebserver.http.WebSocketListener;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps fabric8's mock server responsive. When a watch ends, the server waits for the watch's pending events on its
 * only thread. Other requests fail meanwhile, and the server can't be closed. This dispatcher therefore reports the end
 * of a watch only when the server closes.
 */
public final class UnhinderedDispatcher extends Dispatcher {
    /** The WebSocket close code "going away" (RFC 6455, section 7.4.1). */
    private static final int GOING_AWAY = 1001;

    private final Dispatcher answers;
    private final Map<WebSocketListener, WebSocket> watches = new ConcurrentHashMap<>();

    public UnhinderedDispatcher(Dispatcher answers) {
        this.answers = answers;
    }

    @Override
    public MockResponse dispatch(RecordedRequest request) {
        MockResponse answer = answers.dispatch(request);
        WebSocketListener watch = answer.getWebSocketListener();
        if (watch == null) {
            return answer;
        }
        return answer.withWebSocketUpgrade(new WebSocketListener() {
            @Override
            public void onOpen(WebSocket socket, Response response) {
                watch.onOpen(socket, response);
                watches.put(watch, socket);
            }

            @Override
            public void onClosing(WebSocket socket, int code, String reason) {
                watch.onClosing(socket, code, reason);
            }
        });
    }

    @Override
    public void shutdown() {
        watches.forEach((watch, socket) -> watch.onClosed(socket, GOING_AWAY, "The server is closed"));
        answers.shutdown();
    }
}
