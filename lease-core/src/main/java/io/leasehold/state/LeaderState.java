package io.leasehold.state;

import io.leasehold.internal.value.Values;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The state of a lease: text entries that only the leader can read and change, and that pass from term to term. Thread-safe.
 *
 * <p><b>Outside a transaction</b>, a commit blocks until it is durable, and concurrent commits share one write. If the store
 * hangs, a commit blocks at most until one renew interval after the end of the term.
 *
 * <p><b>In a transaction</b>, a commit is only buffered, and reads by the same thread see it. If the state is in the
 * transaction's database, the two commit together, and the exceptions below roll the transaction back. Otherwise the
 * commit is written after the transaction, so work can be repeated but not lost. If that write keeps failing, the
 * leader steps down. A read-only transaction can't change the state. An empty commit joins no transaction; use
 * {@link #fence()} instead.
 *
 * <p>These rules apply only to transactions that the {@link Transactions} adapter detects. The starter's adapter
 * detects the transactions that Spring synchronizes with the thread. The transaction managers of message brokers don't
 * synchronize their transactions by default. If an outer transaction of another manager is open, the commit waits for
 * that one. A commit that would join a transaction after its end throws an {@link IllegalStateException}.
 *
 * <p>A commit in a savepoint is written with the outer transaction, unless the savepoint is rolled back. With
 * {@code REQUIRES_NEW}, it is written with the new transaction. With {@code NOT_SUPPORTED}, or directly in a callback
 * after a transaction, it is written at once. In such a callback, it throws if Hibernate would discard changed
 * entities. With another JPA provider or {@code HibernateTransactionManager}, the starter can't detect those, and only
 * warns.
 *
 * <ul>
 *   <li>{@link io.leasehold.NotHolderException}: this process doesn't lead, or its term is ending because the state was replaced
 *       or may be out of date. Nothing was written.
 *   <li>{@link StateFenceException}: a successor has opened the state, or the state was changed externally. The term ends, and
 *       the outcome of the commit is unknown.
 *   <li>{@link StateStoreException}: the outcome is unknown for another reason, such as an interrupt (the flag stays set). Reads
 *       still show the last acknowledged entries, and the next commit settles the outcome.
 *   <li>{@link IllegalArgumentException}: a key or value has an unpaired surrogate, which has no UTF-8 form. Or a key
 *       begins with {@code @leasehold/}, which is reserved for entries that this interface doesn't show.
 * </ul>
 *
 * <p>Most stores rewrite the whole state with every commit, so keep only checkpoints in it.
 */
public interface LeaderState {

    /**
     * {@return the last acknowledged value, or empty}
     *
     * @param key any text
     */
    default Optional<String> get(String key) {
        return Optional.ofNullable(entries().get(key));
    }

    /**
     * Reads a value that {@link #commitValue} has stored, or a text that can only mean such a value.
     *
     * <p>A field that was added to a record is null, zero or false. A field that was removed is ignored. At least one of
     * the record's fields must be stored. A stored record, also a nested one, can't be read if it lacks one field and has an
     * unknown one, because a renamed field would lose its value. Annotate a renamed field with
     * {@code @JsonProperty("<stored name>")}. To drop a stored field and add another, list the dropped one in
     * {@code @JsonIgnoreProperties}.
     *
     * <p>The rule for renamed fields also applies with {@code ignoreUnknown = true}, but not to a type with its own
     * deserializer, builder or {@code @JsonAnySetter}.
     *
     * <p>A time can have a space instead of the {@code T}, and can omit its seconds. Its offset can be {@code Z},
     * {@code UTC}, {@code +01}, {@code +0100} or {@code +01:00}. An {@code Instant} needs an offset, and a
     * {@code LocalDateTime} must not have one. In a record, a number or a boolean can be in quotes.
     *
     * @param <T> the type of the value
     * @param key any text
     * @param type a type that {@link #commitValue} accepts; {@code long.class} and {@code Long.class} are the same
     * @return the last acknowledged value; empty only if there is no entry
     * @throws IllegalStateException if the entry can't be read as that type, or if a record needs Jackson's mapper and
     *     that can't be loaded. The message has the key, the type and the field, but not the value.
     * @throws IllegalArgumentException if the type isn't supported
     */
    default <T> Optional<T> get(String key, Class<T> type) {
        return Values.read(key, get(key), type);
    }

    /** {@return the last acknowledged entries, as an unmodifiable map} */
    Map<String, String> entries();

    /**
     * Sets and removes entries in one atomic commit.
     *
     * @param entries what to set
     * @param removals the keys to remove; none of them may also be set
     */
    void commit(Map<String, String> entries, Set<String> removals);

    /**
     * Sets entries in one atomic commit.
     *
     * @param entries what to set
     */
    default void commit(Map<String, String> entries) {
        commit(entries, Set.of());
    }

    /**
     * Sets one entry.
     *
     * @param key the key
     * @param value its new value
     */
    default void commit(String key, String value) {
        commit(Map.of(key, value), Set.of());
    }

    /**
     * Sets one entry to the text of a value, as {@link #commit(String, String)} does. A record is stored as JSON without
     * type information, an enum as its name, and any other value as its {@code toString()}. A record's field keeps only
     * what its JSON holds, so a {@code Number} can read back as another class.
     *
     * <p>The application's Jackson settings and modules don't apply. Annotations do, except {@code @JsonInclude} and
     * {@code @JsonTypeInfo}. A {@code @JsonFormat} pattern with names, such as a month's, needs a locale.
     *
     * @param key the key
     * @param value a {@code String}, a primitive number, a {@code BigInteger}, a {@code BigDecimal}, a boolean, an
     *     enum, a {@code UUID}, a date, time or duration of {@code java.time}, or a record
     * @throws IllegalArgumentException if the value has another type, or wouldn't read back. Nothing was written.
     * @throws IllegalStateException if a record needs Jackson's mapper and that can't be loaded
     */
    // As an overload of commit, this would make calls such as commit(any(), anySet()) ambiguous.
    default void commitValue(String key, Object value) {
        commit(key, Values.write(key, value));
    }

    /**
     * Removes one entry, if it is there.
     *
     * @param key the key
     */
    default void remove(String key) {
        commit(Map.of(), Set.of(key));
    }

    /**
     * Lets the current thread's transaction commit only if this term is still the newest one. Not needed if the
     * transaction commits something to this state, which has the same effect.
     *
     * @throws IllegalStateException when this thread is in no transaction on the database that this state is in
     */
    default void fence() {
        throw new IllegalStateException(
                getClass().getName() + " does not implement fence(), so it cannot protect a transaction");
    }

    /** {@return the epoch of the term that this state belongs to} */
    long epoch();
}
