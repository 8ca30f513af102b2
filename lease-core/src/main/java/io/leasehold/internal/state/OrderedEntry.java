package io.leasehold.internal.state;

/** The rule for an entry that must not move back, although concurrent transactions write it in any order. Thread-safe. */
public interface OrderedEntry {
    /** Whether the stored value stays. Called within the conditional write, on any thread, and again if that is repeated. */
    boolean isAhead(String stored, String written);

    /** Called on the thread of a transaction that has committed with this value. The entry may show another one. */
    void committed(String written);
}
