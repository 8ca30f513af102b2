package io.leasehold.partition;

import io.leasehold.partition.SeatState.Member;
import io.leasehold.state.Transactions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what one instance does with the partitions. Every look finds out anew which seats to hold, which partitions to take, to
 * work on and to give away, so that whatever failed is made up for by the next one. Looks come one at a time; the ends of terms
 * come on other threads.
 *
 * <p>A partition is safe with one instance because each turn is written once: only the seat whose turn it is can write the next
 * one, in its fenced state, and it does so only after its work has stopped. An old view costs time, and never a second worker.
 */
final class Spread {
    static final int LOOKS_PER_RENEWAL = 5;

    /** The time between two looks while partitions are on their way to here. */
    static final long SHORT_REST_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /** After so many looks in vain, partitions that are expected no longer make the looks more frequent. */
    private static final int CALM = 150;

    /** More partitions that leave at a time would wait for each other, and the others can be worked on meanwhile. */
    private static final int MOST_AT_ONCE = 50;

    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /** What the last look showed, for people. */
    private record Seen(int share, int free, Map<String, List<Integer>> instances, Map<String, String> notes) {}

    private static final Logger LOG = LoggerFactory.getLogger(Spread.class);

    private final String name;
    private final int count;
    private final int toldCount;
    private final Supplier<Member> newestSelf;
    private final Seats seats;
    private final Partitions.Handler handler;
    private final Executor workers;
    private final Transactions transactions;
    private final AtomicLong moved = new AtomicLong();
    /** The partitions whose work begins, goes on or ends here, by number. */
    private final Map<Integer, Partition> here = new ConcurrentHashMap<>();

    private Member self;
    private List<Turn> turns = List.of();
    private int looksUnchanged;

    /** The number of partitions that another instance was configured with when all could be seen, if it differs; otherwise 0. */
    private int otherCount;

    /** How many looks have passed since a partition came, though some are expected. */
    private int looksInVain;

    private final Pulses pulses = new Pulses();
    private volatile Seen seen;

    /**
     * @param toldCount what the others have to agree on: the count, or 0 if theirs may differ
     */
    Spread(
            String name,
            int count,
            int toldCount,
            Supplier<Member> self,
            Seats.Opener opener,
            Partitions.Handler handler,
            Executor workers,
            Transactions transactions,
            Runnable lookSoon) {
        this.name = name;
        this.count = count;
        this.toldCount = toldCount;
        this.newestSelf = self;
        this.self = self.get();
        this.handler = handler;
        this.workers = workers;
        this.transactions = transactions;
        this.seen = new Seen(0, count, Map.of(), Map.of());
        this.seats = new Seats(name, opener, new LeaseSeat.Owner() {
            @Override
            public void changed() {
                lookSoon.run();
            }

            @Override
            public void ends(Seat.Term term) {
                endAll(term);
            }
        });
    }

    /** Work that hadn't stopped when this instance was closed has to stop before it begins again. */
    void continueFrom(Spread before) {
        here.putAll(before.here);
    }

    Seats seats() {
        return seats;
    }

    List<Partition> held() {
        return here.values().stream()
                .filter(Partition::isWorkedOn)
                .sorted(Comparator.comparingInt(Partition::number))
                .toList();
    }

    Partitions.Status status(@Nullable String failure) {
        Seen last = seen;
        int held = held().size();
        // Others may have taken over what this instance had.
        int share = failure == null ? last.share : held;
        return new Partitions.Status(count, held, share, last.free, moved.get(), last.instances, failure);
    }

    Map<String, String> notes() {
        return seen.notes;
    }

    /** Does what is due; returns whether partitions are on their way to here. */
    boolean look() {
        self = newestSelf.get();
        here.values().removeIf(Spread::neverBegins);
        // What is given away during this look is still known in it: the view may be older than that.
        Map<Integer, Partition> known = Map.copyOf(here);
        Map<Integer, Seat.Term> terms = new HashMap<>();
        List<RuntimeException> failures = new ArrayList<>();
        View view = new View(seats.read(terms, failures), count);
        if (failures.isEmpty()) {
            otherCount = view.otherCount(terms.keySet());
        }
        if (otherCount != 0) {
            failures.add(new IllegalStateException("Another instance is configured with " + otherCount
                    + " partitions, and this one with " + count + ". This instance begins no more partitions until it"
                    + " has taken over from the other one."));
        }
        for (Map.Entry<Integer, Seat.Term> own : terms.entrySet()) {
            try {
                List<Integer> due = otherCount == 0 ? due(view, own.getKey(), known) : List.of();
                take(view, own.getKey(), own.getValue(), due, !failures.isEmpty());
            } catch (RuntimeException e) {
                failures.add(e);
            }
        }
        here.values().forEach(partition -> follow(view, partition));
        if (!failures.isEmpty()) {
            // What is here goes on; nothing else is decided without knowing all.
            seats.standBy(view, otherCount != 0);
            throw failures.get(0);
        }
        seats.keep(view, terms);
        give(view, terms, known);
        looksUnchanged = view.turns().equals(turns) ? looksUnchanged + 1 : 0;
        turns = view.turns();
        // After so long, the checkpoints that were given away are safe with their receivers.
        if (looksUnchanged > 0 && looksUnchanged % (2 * CALM) == 0) {
            terms.forEach((seat, term) -> cleanUp(view, seat, term));
        }
        looksInVain = view.isGivingTo(terms.keySet()) ? looksInVain + 1 : 0;
        return looksInVain > 0 && looksInVain < CALM;
    }

    /** Only whoever has the right to call its handler can be sure of that. */
    private static boolean neverBegins(Partition partition) {
        if (!partition.beginCall()) {
            return false;
        }
        boolean over = partition.isOver();
        if (!over) {
            partition.endCall();
        }
        return over;
    }

    /** The partitions whose turn it is, and whose work doesn't go on. */
    private List<Integer> due(View view, int seat, Map<Integer, Partition> known) {
        return IntStream.range(0, count)
                .filter(partition -> view.turn(partition).seat() == seat && !known.containsKey(partition))
                .boxed()
                .toList();
    }

    /** Writes the next turn of partitions. */
    private void take(View view, int seat, Seat.Term term, List<Integer> due, boolean incomplete) {
        Map<String, String> entries = new HashMap<>();
        Set<String> removals = new HashSet<>();
        List<Partition> taken = new ArrayList<>();
        for (int partition : due) {
            Turn next = new Turn(view.turn(partition).number() + 1, seat);
            entries.put(SeatState.turnKey(partition), next.toString());
            if (view.writerOf(partition) != seat) {
                looksInVain = 0;
                removals.addAll(view.seat(seat).entriesOf(partition).keySet());
                entries.putAll(view.seat(view.writerOf(partition)).entriesOf(partition));
            }
            taken.add(new Partition(name, partition, next.number(), term, transactions));
        }
        bringInLine(view, seat, incomplete, entries, removals);
        removals.removeAll(entries.keySet());
        if (!entries.isEmpty() || !removals.isEmpty()) {
            commit(term, entries, removals);
        }
        taken.forEach(partition -> here.put(partition.number(), partition));
    }

    /** Writes whose seat this is, or that it is free. While another seat can't be read, it isn't marked as free. */
    private void bringInLine(
            View view, int seat, boolean incomplete, Map<String, String> entries, Set<String> removals) {
        int main = seats.main();
        boolean needed = incomplete || !view.isEmpty(seat) || seat == main;
        SeatState there = view.seat(seat);
        if (needed && !(self.equals(there.member()) && there.partitions() == toldCount)) {
            entries.put(SeatState.MEMBER, self.toString());
            entries.put(SeatState.PARTITIONS, String.valueOf(toldCount));
        } else if (!needed && there.member() != null) {
            removals.add(SeatState.MEMBER);
        }
        if (seat != main && !there.givesTo().isEmpty()) {
            removals.add(SeatState.GIVES_TO);
        }
    }

    private static void commit(Seat.Term term, Map<String, String> entries, Set<String> removals) {
        boolean unused = term.unsettled().repeat(entries, all -> {
            term.state().commitAlone(all, removals);
            return true;
        });
    }

    /** Removes the checkpoints of partitions that are elsewhere. */
    private static void cleanUp(View view, int seat, Seat.Term term) {
        SeatState own = view.seat(seat);
        Set<String> removals = new HashSet<>();
        for (int partition : own.turns().keySet()) {
            if (partition < view.partitions()
                    && view.writerOf(partition) != seat
                    && view.turn(partition).seat() != seat) {
                removals.addAll(own.entriesOf(partition).keySet());
            }
        }
        if (!removals.isEmpty()) {
            commit(term, Map.of(), removals);
        }
    }

    /** Begins the work, goes on to give it away, or ends it where somebody else has had a later turn: a store has lost writes. */
    private void follow(View view, Partition partition) {
        boolean leaves = partition.receiver() != Partition.NONE;
        boolean lost = view.turn(partition.number()).number() > partition.epoch();
        boolean stops = !leaves && (lost || partition.hasToStop());
        if ((partition.hasBegun() && !leaves && !stops) || !partition.beginCall()) {
            return;
        }
        if (stops && lost) {
            LOG.warn("{}: another instance has a later epoch, so the work here stops", partition);
        }
        try {
            workers.execute(() -> call(partition, leaves, stops));
        } catch (RuntimeException | Error e) {
            partition.endCall();
            throw e;
        }
    }

    private void call(Partition partition, boolean leaves, boolean stops) {
        try {
            if (!partition.equals(here.get(partition.number()))) {
                // An earlier call has ended it meanwhile.
                return;
            }
            if (leaves) {
                giveAway(partition);
            } else if (stops) {
                partition.end(handler);
                partition.seal();
                here.remove(partition.number(), partition);
            } else {
                partition.begin(handler);
            }
        } catch (Exception e) {
            LOG.warn("{}: the work can't be {}; trying again", partition, leaves || stops ? "stopped" : "started", e);
        } finally {
            partition.endCall();
        }
    }

    /** As long as the term lasts, a handler that fails is called again. */
    private void end(Partition partition) {
        for (; ; ) {
            try {
                partition.end(handler);
                here.remove(partition.number(), partition);
                return;
            } catch (Exception e) {
                if (!partition.term().isHeld()) {
                    throw e;
                }
                LOG.warn("{}: the work can't be stopped; trying again", partition, e);
                LockSupport.parkNanos(this, PAUSE_NS);
            }
        }
    }

    /** The next turn is written when nothing here works or commits any more. */
    private void giveAway(Partition partition) {
        partition.end(handler);
        partition.seal();
        String key = SeatState.turnKey(partition.number());
        partition.term().unsettled().add(key, new Turn(partition.epoch() + 1, partition.receiver()).toString());
        commit(partition.term(), Map.of(), Set.of());
        partition.term().unsettled().settle(key);
        here.remove(partition.number(), partition);
        moved.incrementAndGet();
    }

    /** Returns when the work of a term has stopped; throws if it may go on. */
    private void endAll(Seat.Term term) {
        CompletableFuture<Boolean> ends = CompletableFuture.allOf(partitionsOf(term)
                        .map(partition -> CompletableFuture.runAsync(() -> end(partition), workers))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(nothing -> true);
        try {
            // Looks at the term again and again while it waits.
            while (!ends.copy()
                    .completeOnTimeout(false, PAUSE_NS, TimeUnit.NANOSECONDS)
                    .join()) {
                // Work that hangs must not keep this instance from the seat for good.
                if (!term.isHeld()) {
                    throw new IllegalStateException("The term is over, but this work hasn't stopped: "
                            + partitionsOf(term).toList());
                }
            }
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e;
        }
    }

    private Stream<Partition> partitionsOf(Seat.Term term) {
        return here.values().stream().filter(partition -> partition.term().equals(term));
    }

    /** Gives to others what is beyond the own share, once they are known to be alive, and have been told to expect it. */
    private void give(View view, Map<Integer, Seat.Term> terms, Map<Integer, Partition> known) {
        Map<String, Shares.Load> loads =
                view.loads(partition -> receiverOr(view.turn(partition).seat(), known.get(partition)));
        int main = seats.main();
        Seat.Term term = terms.get(main);
        if (term == null || !loads.containsKey(self.id())) {
            seen = new Seen(0, view.unheld(), view.instances(), view.notes());
            return;
        }
        Shares shares = new Shares(loads);
        seen = new Seen(shares.target(self.id()), view.unheld(), view.instances(), view.notes());
        Map<Integer, Integer> gifts = new HashMap<>();
        shares.gifts(self.id()).forEach((id, number) -> gifts.put(view.seatOf(id), number));
        boolean steady = pulses.areSteady(loads.keySet(), gifts.keySet(), seats.all());
        Set<Integer> expecting = new TreeSet<>(steady ? gifts.keySet() : Set.of());
        here.values().stream()
                .map(Partition::receiver)
                .filter(seat -> seat != Partition.NONE)
                .forEach(expecting::add);
        if (!view.seat(main).givesTo().equals(expecting)) {
            String text =
                    String.join(" ", expecting.stream().map(String::valueOf).toList());
            commit(term, Map.of(SeatState.GIVES_TO, text), Set.of());
        } else if (steady) {
            gifts.forEach((seat, number) -> choose(number).forEach(partition -> {
                partition.leaveTo(seat);
                follow(view, partition);
            }));
        }
    }

    private static int receiverOr(int seat, @Nullable Partition own) {
        return own == null || own.receiver() == Partition.NONE ? seat : own.receiver();
    }

    /**
     * Partitions whose work hasn't begun come first, because it may be failing here. Then those of the seat with the fewest, so
     * that the seat can be given up.
     */
    private List<Partition> choose(int number) {
        List<Partition> staying = here.values().stream()
                .filter(partition -> !partition.isEnding())
                .toList();
        Map<Object, Long> sizes = staying.stream()
                .collect(Collectors.groupingBy(partition -> partition.term().state(), Collectors.counting()));
        // Other threads begin work meanwhile, which must not change the order.
        Set<Partition> begun = staying.stream().filter(Partition::isWorkedOn).collect(Collectors.toSet());
        return staying.stream()
                .sorted(Comparator.<Partition, Boolean>comparing(begun::contains)
                        .thenComparingLong(
                                partition -> sizes.getOrDefault(partition.term().state(), 0L))
                        .thenComparing(Partition::number, Comparator.reverseOrder()))
                .limit(Math.min(number, MOST_AT_ONCE))
                .toList();
    }
}
