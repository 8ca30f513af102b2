package io.leasehold.spring.internal.listener;

import io.leasehold.spring.internal.setup.SetupProblems;

/** A bean that keeps the container inside a Spring Integration endpoint from losing messages in a hand-over. */
public interface WrappedContainerCheck {

    /**
     * Corrects the acknowledge mode of a container that hasn't started, or refuses it. Has to be idempotent.
     *
     * @param container is ignored if it belongs to another technology
     */
    void check(String listener, Object container, SetupProblems problems);
}
