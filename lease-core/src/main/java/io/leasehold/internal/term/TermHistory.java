package io.leasehold.internal.term;

import io.leasehold.SurrenderReason;
import io.leasehold.internal.Texts;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseRecord.Term;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the history of terms in the lease record. Each term is one line of tab-separated fields, and the current
 * term is last. Damaged lines are skipped, and never prevent a claim. A hand-over parses only the last line, to stay fast.
 */
public final class TermHistory {
    /** How a term ended without a release. These texts are stored, so they must not change. */
    public static final String PROCESS_ENDED = "process ended";

    public static final String WENT_SILENT = "went silent";

    private static final int MAX_TERMS = 20;
    /** Enough for the longest ids, and within the limit of every store. */
    private static final int MAX_LENGTH = 12_000;

    private static final String SEPARATOR = "\t";

    // The fields of a line.
    private static final int EPOCH = 0;

    private static final int HOLDER = 1;
    private static final int BEGUN = 2;
    private static final int ENDED = 3;
    private static final int REASON = 4;

    /** The last line also names the application. */
    private static final int APPLICATION = 5;

    private TermHistory() {}

    /** The reason as it appears in the history and in the log. */
    public static String describe(SurrenderReason reason) {
        return switch (reason) {
            case STEPPED_DOWN -> "stepped down";
            case CLOSED -> "shut down";
            case SUPERSEDED -> "another instance holds the lease";
            case UNCONFIRMED -> "no renewal was confirmed in time";
            case EXPIRED -> "its deadline passed";
            case FENCED -> "a successor has opened the state";
            case STATE_CHANGED -> "the state was changed or set back";
            case COMMIT_UNKNOWN -> "the outcome of a transaction is not known";
            case LISTENER_FAILED -> "a listener or a stream failed";
            case STATE_UNAVAILABLE -> "the state could not be opened or written";
        };
    }

    public static List<Term> read(String text) {
        return isStorable(text) ? text.lines().flatMap(TermHistory::term).toList() : List.of();
    }

    private static Stream<Term> term(String line) {
        String[] parts = line.split(SEPARATOR, -1);
        if (parts.length <= REASON) {
            return Stream.empty();
        }
        try {
            return Stream.of(new Term(
                    parts[HOLDER],
                    Long.parseLong(parts[EPOCH]),
                    Instant.parse(parts[BEGUN]),
                    parts[ENDED].isEmpty() ? null : Instant.parse(parts[ENDED]),
                    parts[REASON]));
        } catch (IllegalArgumentException | DateTimeException e) {
            return Stream.empty();
        }
    }

    /** Whether the term before the current one ended because its work or its commits kept failing. */
    public static boolean followsAnOffer(String text) {
        List<Term> terms = read(text);
        return terms.size() > 1
                && Stream.of(SurrenderReason.LISTENER_FAILED, SurrenderReason.STATE_UNAVAILABLE)
                        .map(TermHistory::describe)
                        .anyMatch(terms.get(terms.size() - 2).reason()::equals);
    }

    /** The application that leads; empty if unknown. */
    public static String application(String text) {
        String[] parts = lastLine(text).split(SEPARATOR, -1);
        return parts.length > APPLICATION && Texts.isPlain(parts[APPLICATION]) ? parts[APPLICATION] : "";
    }

    private static String lastLine(String text) {
        return text.substring(text.lastIndexOf('\n') + 1);
    }

    /** The history for a claim: ends the predecessor's term at its last renewal, and appends the new term. */
    public static String begin(@Nullable LeaseRecord before, String reason, Term own, String application) {
        String line = String.join(
                SEPARATOR, Long.toString(own.epoch()), own.holder(), own.begun().toString(), "", "", application);
        if (before == null || !isStorable(before.terms())) {
            return line;
        }
        // Clamps timestamps before 1970.
        Instant renewed =
                before.expiresAt().isAfter(Instant.EPOCH) ? before.expiresAt().minus(before.ttl()) : Instant.EPOCH;
        return newest(end(before.terms(), renewed, reason)) + line;
    }

    /** Ends the last term, unless it has already ended. */
    public static String end(String text, Instant at, String reason) {
        String line = lastLine(text);
        String[] parts = line.split(SEPARATOR, -1);
        if (parts.length <= REASON || !parts[ENDED].isEmpty()) {
            return text;
        }
        return text.substring(0, text.length() - line.length())
                + String.join(SEPARATOR, parts[EPOCH], parts[HOLDER], parts[BEGUN], at.toString(), reason);
    }

    private static boolean isStorable(String text) {
        return !text.isEmpty()
                && text.length() <= MAX_LENGTH
                && Texts.isPlain(text.replace('\n', ' ').replace('\t', ' '));
    }

    /** The newest lines that leave room for one more, with a trailing newline. */
    private static String newest(String text) {
        int begin = text.length();
        for (int line = 1; line < MAX_TERMS && begin >= 0; line++) {
            begin = text.lastIndexOf('\n', begin - 1);
        }
        return text.substring(begin + 1) + '\n';
    }
}
