package io.leasehold.partition;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What one look at all seats has shown. It may be a moment old. */
final class View {
    /** A turn, and the seat whose state has it. */
    private record Written(Turn turn, int in) {}

    private final List<SeatState> seats;
    private final Written[] newest;

    /** Puts together what the seats say of a number of partitions: of each, the highest turn counts. */
    View(List<SeatState> seats, int partitions) {
        this.seats = seats;
        this.newest = new Written[partitions];
        for (int partition = 0; partition < partitions; partition++) {
            newest[partition] = new Written(Turn.FIRST, 0);
            for (int seat = 0; seat < seats.size(); seat++) {
                Turn turn = seats.get(seat).turns().get(partition);
                if (turn != null && turn.number() > newest[partition].turn.number()) {
                    newest[partition] = new Written(turn, seat);
                }
            }
        }
    }

    SeatState seat(int number) {
        return seats.get(number);
    }

    int seats() {
        return seats.size();
    }

    int partitions() {
        return newest.length;
    }

    Turn turn(int partition) {
        return newest[partition].turn;
    }

    List<Turn> turns() {
        return Arrays.stream(newest).map(Written::turn).toList();
    }

    /** The seat that wrote the newest turn of a partition, and so has its newest entries. */
    int writerOf(int partition) {
        return newest[partition].in;
    }

    /** Whether a seat has partitions. */
    boolean isEmpty(int seat) {
        for (Written written : newest) {
            if (written.turn.seat() == seat) {
                return false;
            }
        }
        return true;
    }

    boolean isFree(int seat) {
        return seats.get(seat).member() == null && isEmpty(seat);
    }

    /** The number of partitions that another instance is configured with, if it differs from this one's; otherwise 0. */
    int otherCount(Set<Integer> ownSeats) {
        for (int seat = 0; seat < seats.size(); seat++) {
            SeatState state = seats.get(seat);
            if (state.member() != null
                    && !ownSeats.contains(seat)
                    && state.partitions() != 0
                    && state.partitions() != newest.length) {
                return state.partitions();
            }
        }
        return 0;
    }

    /** How many partitions are at free seats. */
    int unheld() {
        int unheld = 0;
        for (Written written : newest) {
            if (member(written.turn.seat()) == null) {
                unheld++;
            }
        }
        return unheld;
    }

    /** The partitions of each instance. */
    Map<String, List<Integer>> instances() {
        Map<String, List<Integer>> instances = new TreeMap<>();
        seats.stream()
                .map(SeatState::member)
                .filter(Objects::nonNull)
                .forEach(member -> instances.put(member.id(), new ArrayList<>()));
        for (int partition = 0; partition < newest.length; partition++) {
            SeatState.Member member = member(newest[partition].turn.seat());
            if (member != null) {
                instances.getOrDefault(member.id(), List.of()).add(partition);
            }
        }
        return instances;
    }

    /** What each instance tells the others about itself. */
    Map<String, String> notes() {
        return seats.stream()
                .map(SeatState::member)
                .filter(Objects::nonNull)
                .collect(Collectors.toMap(SeatState.Member::id, SeatState.Member::note, (one, other) -> one));
    }

    /** The lowest seat of an instance. */
    int seatOf(String id) {
        for (int seat = 0; seat < seats.size(); seat++) {
            SeatState.Member member = member(seat);
            if (member != null && member.id().equals(id)) {
                return seat;
            }
        }
        throw new IllegalArgumentException(id + " has no seat");
    }

    private SeatState.@Nullable Member member(int seat) {
        return seat < seats.size() ? seats.get(seat).member() : null;
    }

    /** Whether somebody is about to give partitions to one of these seats. */
    boolean isGivingTo(Set<Integer> receivers) {
        return seats.stream().anyMatch(seat -> seat.givesTo().stream().anyMatch(receivers::contains));
    }

    /**
     * What each instance has.
     *
     * @param seatOf the seat that a partition is at, or about to be
     * @return empty if an instance is missing: there are partitions at a free seat
     */
    Map<String, Shares.Load> loads(IntUnaryOperator seatOf) {
        Map<String, Shares.Load> loads = new HashMap<>();
        seats.stream()
                .map(SeatState::member)
                .filter(Objects::nonNull)
                .forEach(member -> loads.put(member.id(), new Shares.Load(member.weight(), 0)));
        for (int partition = 0; partition < newest.length; partition++) {
            SeatState.Member member = member(seatOf.applyAsInt(partition));
            if (member == null) {
                return Map.of();
            }
            loads.merge(
                    member.id(),
                    new Shares.Load(member.weight(), 1),
                    (load, one) -> new Shares.Load(load.weight(), load.partitions() + 1));
        }
        return loads;
    }
}
