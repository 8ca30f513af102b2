package io.leasehold.spring.manual;

import io.leasehold.spring.support.Poller;
import java.util.function.Consumer;

/** The manual's name for a client that doesn't start by itself. A test plays its source. */
class FeedClient extends Poller {
    private volatile Consumer<String> callback = message -> {};
    private volatile boolean failed;

    void onMessage(Consumer<String> callback) {
        this.callback = callback;
    }

    boolean hasFailed() {
        return failed;
    }

    @Override
    public void start() {
        failed = false;
        super.start();
    }

    void deliver(String message) {
        callback.accept(message);
    }

    void fail() {
        failed = true;
    }
}
