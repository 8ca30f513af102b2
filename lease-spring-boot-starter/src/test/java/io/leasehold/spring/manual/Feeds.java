package io.leasehold.spring.manual;

interface Feeds {
    /** Handles the entries of a feed after a position, and returns the new position. */
    String readAfter(int feed, String position);
}
