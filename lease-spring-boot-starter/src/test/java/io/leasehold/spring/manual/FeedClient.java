package io.leasehold.spring.manual;

import org.springframework.context.SmartLifecycle;

/** A client that doesn't start by itself. */
class FeedClient implements SmartLifecycle {
    private volatile boolean running;

    @Override
    public void start() {
        running = true;
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public boolean isAutoStartup() {
        return false;
    }
}
