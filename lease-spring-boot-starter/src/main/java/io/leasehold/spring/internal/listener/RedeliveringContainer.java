package io.leasehold.spring.internal.listener;

/** A listener container that knows whether a refused message reaches the next leader. */
public interface RedeliveringContainer {
    boolean redelivers();
}
