package io.leasehold.partition;

import io.leasehold.partition.LeaseSeat.Owner;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All seats that were ever used, and one more. An instance stands by for each that somebody has, and holds one at least. Used by
 * one thread at a time, except for {@link #all()}, {@link #main()} and {@link #close()}.
 */
final class Seats {
    /** Makes the seat with a number. */
    interface Opener {
        Seat open(int number, Owner owner);
    }

    /** How many looks a seat stays free before it is released, so that nobody stands by for it any more. */
    private static final int LOOKS_BEFORE_LEAVING = 3;

    private static final Logger LOG = LoggerFactory.getLogger(Seats.class);

    private final String name;
    private final Opener opener;
    private final Owner owner;
    private final List<Seat> all = new CopyOnWriteArrayList<>();
    private final Map<Integer, Integer> looksFree = new HashMap<>();
    private int used;
    private boolean warned;
    private boolean closed;

    Seats(String name, Opener opener, Owner owner) {
        this.name = name;
        this.opener = opener;
        this.owner = owner;
    }

    List<Seat> all() {
        return all;
    }

    /** The lowest seat that this instance holds, which it keeps even without partitions; -1 if there is none. */
    int main() {
        return all.stream()
                .filter(seat -> seat.term() != null)
                .mapToInt(Seat::number)
                .min()
                .orElse(-1);
    }

    /** Contends for nothing any more. */
    synchronized void close() {
        closed = true;
    }

    private void contend(Seat seat) {
        contend(seat, false);
    }

    private synchronized void contend(Seat seat, boolean othersFirst) {
        if (!closed) {
            seat.contend(othersFirst);
        }
    }

    /**
     * Reads all seats that were used, the own ones from their terms.
     *
     * @param terms gets the own terms
     * @param failures gets the reason for each seat that can't be read and counts as empty: whatever it says of this instance's
     *     partitions, their newest turns are in its own seats
     */
    List<SeatState> read(Map<Integer, Seat.Term> terms, List<RuntimeException> failures) {
        find();
        List<SeatState> states = new ArrayList<>();
        for (Seat seat : all.subList(0, used)) {
            Seat.Term term = seat.term();
            try {
                states.add(SeatState.of(term != null ? term.state().acknowledged() : seat.committed()));
                if (term != null) {
                    terms.put(seat.number(), term);
                }
            } catch (RuntimeException e) {
                // Whoever had it may be gone, and perhaps nobody can read it before somebody opens it.
                contend(seat);
                failures.add(e);
                states.add(SeatState.of(Map.of()));
            }
        }
        return states;
    }

    /** Without a spare seat no further instance can take part, and those that do go on. */
    private void find() {
        try {
            while (used == all.size() || all.get(used).isUsed()) {
                if (used == all.size()) {
                    all.add(opener.open(used, owner));
                } else {
                    used++;
                }
            }
            if (warned) {
                LOG.info("{}: further instances can join again", name);
            }
            warned = false;
        } catch (RuntimeException e) {
            if (used == 0) {
                throw e;
            }
            if (!warned) {
                LOG.warn(
                        "{}: the lease {}-{} can't be read, so no further instance can join; retrying. The instances that"
                                + " take part aren't affected. {}",
                        name,
                        name,
                        used,
                        e.getMessage());
                LOG.debug("{}: the cause", name, e);
            }
            warned = true;
        }
    }

    /** Stands by for each seat that is known to be somebody's, before others or after them. */
    void standBy(View view, boolean othersFirst) {
        all.subList(0, view.seats()).stream()
                .filter(seat -> !view.isFree(seat.number()))
                .forEach(seat -> contend(seat, othersFirst));
    }

    /** Contends for what this instance should hold or stand by for, and leaves the rest. */
    void keep(View view, Map<Integer, Seat.Term> terms) {
        boolean seated = !terms.isEmpty();
        for (Seat seat : all) {
            int number = seat.number();
            if (number < view.seats() && !view.isFree(number)) {
                looksFree.remove(number);
                contend(seat);
            } else if (terms.containsKey(number)) {
                leaveWhenKnown(seat);
            } else if (seated) {
                seat.leave();
            } else {
                contend(seat);
                seated = true;
            }
        }
    }

    private void leaveWhenKnown(Seat seat) {
        if (looksFree.merge(seat.number(), 1, Integer::sum) > LOOKS_BEFORE_LEAVING) {
            looksFree.remove(seat.number());
            seat.leave();
        }
    }
}
