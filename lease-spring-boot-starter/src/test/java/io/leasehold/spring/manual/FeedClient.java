package io.leasehold.spring.manual;

import io.leasehold.spring.support.Poller;

/** The manual's name for a client that doesn't start by itself. */
class FeedClient extends Poller {}
