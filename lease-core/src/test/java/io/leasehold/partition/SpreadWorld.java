package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.NotHolderException;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Some instances and their seats, without threads and clocks. The leases are what the election guarantees: at most one holder at a
 * time, and a state that is fenced. Everything else goes wrong: commits fail before or after they were written, or are written
 * later; reads fail or are old; instances stand still, and others go on in the middle of their looks and commits.
 */
final class SpreadWorld {
    private static final String LEASE_ID = "lease";

    /** For so many rounds, an instance can stand still in the middle of something. */
    private static final int PAUSE = 3;

    private static final int MOST_INSTANCES = 5;

    /** So many earlier workers of a partition go on trying to commit. */
    private static final int REMEMBERED = 3;

    /** What happens where several things can. */
    interface Choices {
        /** One of several things that are all usual; 0 is the most usual one. */
        int anyOf(int options);

        /** 0, or one of several kinds of trouble, from 1. */
        int trouble(int kinds);

        Choices USUAL = new Choices() {
            @Override
            public int anyOf(int options) {
                return 0;
            }

            @Override
            public int trouble(int kinds) {
                return 0;
            }
        };

        static Choices random(long seed, double trouble) {
            Random random = new Random(seed);
            return new Choices() {
                @Override
                public int anyOf(int options) {
                    return random.nextInt(options);
                }

                @Override
                public int trouble(int kinds) {
                    return random.nextDouble() < trouble ? 1 + random.nextInt(kinds) : 0;
                }
            };
        }
    }

    private final Choices choices;

    /** With how many those count who join from now on. */
    int partitions;

    private final List<Place> places = new ArrayList<>();
    final List<Instance> instances = new ArrayList<>();
    private final Map<Integer, Partition> workedOn = new HashMap<>();
    private final Map<Integer, List<Partition>> begunBefore = new HashMap<>();
    private final Map<Integer, Integer> acknowledged = new HashMap<>();
    private int joined;
    private boolean interrupted;
    int begun;

    /** Nothing goes wrong, and everything happens in the usual order. */
    boolean calm;

    SpreadWorld(Choices choices, int partitions) {
        this.choices = choices;
        this.partitions = partitions;
    }

    private int anyOf(int options) {
        return calm || options == 1 ? 0 : choices.anyOf(options);
    }

    private int trouble(int kinds) {
        return calm ? 0 : choices.trouble(kinds);
    }

    private boolean goesWrong() {
        return trouble(1) > 0;
    }

    Instance join(int weight) {
        Instance instance = new Instance("instance-" + joined++, weight);
        instances.add(instance);
        return instance;
    }

    /** An instance may join, freeze, leave or crash. Then everybody who can looks once, in any order, and works a little. */
    void round() {
        disturb();
        List<Instance> order = new ArrayList<>(instances);
        while (!order.isEmpty()) {
            Instance next = order.remove(anyOf(order.size()));
            elect();
            next.lookIfPossible();
        }
        places.forEach(place -> {
            place.renewals++;
            place.writeHeldUp();
        });
    }

    private void disturb() {
        List<Runnable> possible = new ArrayList<>();
        for (Instance one : instances) {
            if (instances.size() < MOST_INSTANCES) {
                possible.add(() -> join(1));
            }
            if (!one.standsStill) {
                possible.add(one.frozen ? one::thaw : one::freeze);
            }
            if (!one.standsStill && instances.size() > 1) {
                possible.add(one::crash);
                possible.add(one::close);
            }
        }
        int event = trouble(possible.size());
        if (event > 0) {
            possible.get(event - 1).run();
        }
    }

    void rounds(int number) {
        for (int i = 0; i < number; i++) {
            round();
        }
    }

    boolean isEverythingWorkedOn() {
        return shares().stream().mapToInt(Integer::intValue).sum() == partitions;
    }

    /**
     * Between two steps of an instance, its other threads go on, or somebody else looks; or the step takes long, and perhaps longer
     * than the terms of the instance.
     */
    private void whatElseHappens(Instance here) {
        if (!calm && !interrupted && !here.frozen) {
            whatOthersDo(here);
        }
        if (!here.commits && !here.tasks.isEmpty() && anyOf(2) > 0) {
            here.workOnTasks();
        }
    }

    private void whatOthersDo(Instance here) {
        interrupted = true;
        here.standsStill = true;
        List<Instance> others = instances.stream().filter(Instance::canLook).toList();
        int what = trouble(others.size() + 2);
        if (what > others.size()) {
            boolean freezes = what > others.size() + 1;
            if (freezes) {
                here.freeze();
            }
            rounds(PAUSE);
            if (freezes) {
                here.thaw();
            }
        } else if (what > 0) {
            others.get(what - 1).lookIfPossible();
        }
        here.standsStill = false;
        interrupted = false;
    }

    private void elect() {
        for (Place place : places) {
            List<Instance> contenders = instances.stream()
                    .filter(instance -> instance.canAcquire(place))
                    .toList();
            if (contenders.stream().anyMatch(instance -> !instance.goesLast)) {
                contenders = contenders.stream()
                        .filter(instance -> !instance.goesLast)
                        .toList();
            }
            if (place.holder == null && !contenders.isEmpty()) {
                contenders.get(anyOf(contenders.size())).acquire(place);
            }
        }
    }

    private Place place(int number) {
        while (places.size() <= number) {
            places.add(new Place(places.size()));
        }
        return places.get(number);
    }

    /** How many partitions each instance works on, fewest first. */
    List<Integer> shares() {
        return instances.stream()
                .map(instance -> instance.spread.held().size())
                .sorted()
                .toList();
    }

    /** Nothing goes wrong any more. */
    void calmDown() {
        calm = true;
        instances.stream().filter(instance -> instance.frozen).forEach(Instance::thaw);
    }

    /** One seat, as all instances share it. */
    private final class Place extends ConditionalStateStore {
        final int number;
        long epoch;
        int renewals;

        /** Nobody can read the state until somebody has opened it. */
        boolean isHalfOpen;

        @Nullable
        Held holder;

        private @Nullable StateRecord before;
        private @Nullable StateRecord now;
        private @Nullable Runnable heldUp;

        Place(int number) {
            this.number = number;
        }

        @Override
        protected @Nullable StateRecord read() {
            return now;
        }

        @Override
        protected boolean write(@Nullable StateRecord expected, StateRecord next) {
            writeHeldUp();
            switch (trouble(3)) {
                case 0 -> {
                    return replace(expected, next);
                }
                case 1 -> {}
                case 2 -> replace(expected, next);
                default -> heldUp = () -> replace(expected, next);
            }
            throw new StateStoreException("no answer");
        }

        /** The weakest that a store may do: a write that nobody heard of is undone by the next one, though others have read it. */
        private boolean replace(@Nullable StateRecord expected, StateRecord next) {
            boolean refused = now != null && now.epoch() > next.epoch();
            if (refused || (!Objects.equals(now, expected) && anyOf(2) > 0)) {
                return false;
            }
            before = now;
            now = next;
            return true;
        }

        /** A commit that was given up may reach the store after all. */
        void writeHeldUp() {
            Runnable write = heldUp;
            heldUp = null;
            if (write != null && anyOf(2) == 0) {
                write.run();
            }
        }

        @Override
        public String location() {
            return "seat " + number;
        }
    }

    /** An instance with its partitions. */
    final class Instance implements Partitions.Handler, Transactions {
        final Spread spread;
        final Set<Integer> contendsFor = new TreeSet<>();
        private boolean goesLast;
        private final List<Runnable> tasks = new ArrayList<>();
        private final List<Held> terms = new ArrayList<>();
        private LeaseSeat.@Nullable Owner owner;
        private boolean waits;
        private boolean looks;
        private boolean works;

        /** Its other threads may not settle a turn now. */
        private boolean commits;

        private boolean standsStill;
        boolean frozen;

        /** No work can begin here. */
        boolean broken;

        String note = "";

        Instance(String id, int weight) {
            spread = new Spread(
                    "test",
                    partitions,
                    partitions,
                    () -> new SeatState.Member(id, weight, note),
                    (number, seats) -> {
                        owner = seats;
                        return new SimulatedSeat(this, place(number));
                    },
                    this,
                    task -> {
                        if (waits) {
                            task.run();
                        } else {
                            tasks.add(task);
                        }
                    },
                    this,
                    () -> {});
        }

        private boolean canLook() {
            return !frozen && !looks && !commits;
        }

        private void lookIfPossible() {
            if (!canLook()) {
                return;
            }
            looks = true;
            try {
                boolean unused = spread.look();
            } catch (StateStoreException | IllegalStateException e) {
                // The next look makes up for it.
            } finally {
                looks = false;
            }
            workOnTasks();
            if (!works) {
                works = true;
                spread.held().forEach(this::work);
                works = false;
            }
        }

        /** Other threads do so at any time, also in the middle of a look. */
        private void workOnTasks() {
            while (!frozen && !tasks.isEmpty() && !goesWrong()) {
                tasks.remove(anyOf(tasks.size())).run();
            }
        }

        private void work(Partition partition) {
            int number = partition.number();
            int done = acknowledged.getOrDefault(number, 0) + 1;
            try {
                partition
                        .state()
                        .commit(
                                Map.of("done", String.valueOf(done), isOdd(done) ? "odd" : "even", ""),
                                Set.of(isOdd(done) ? "even" : "odd"));
            } catch (StateStoreException | NotHolderException e) {
                // It may have been written.
                return;
            } finally {
                commits = false;
            }
            assertThat(partition).as("whose commit is accepted").isEqualTo(lastBegun(number));
            acknowledged.merge(number, done, Math::max);
        }

        private boolean isOdd(int number) {
            return number % 2 == 1;
        }

        /** Called when a commit has begun, and nobody waits for it yet. */
        @Override
        public boolean join(TermState state, Map<String, String> entries, Set<String> removals) {
            whatElseHappens(this);
            commits = !calm;
            return false;
        }

        @Override
        public Map<String, String> entries(TermState state) {
            return state.acknowledged();
        }

        /** A lease tells of the end of a term before it begins another. */
        private boolean canAcquire(Place place) {
            return !frozen
                    && contendsFor.contains(place.number)
                    && terms.stream().noneMatch(term -> term.place == place);
        }

        private void acquire(Place place) {
            place.epoch++;
            try {
                Held term = new Held(this, place, place.open(place.epoch, "holder" + place.epoch, LEASE_ID));
                place.holder = term;
                terms.add(term);
                place.isHalfOpen = false;
            } catch (StateStoreException e) {
                place.isHalfOpen = true;
            }
        }

        /** Writes something into the own seat that is not true. */
        void write(Map<String, String> entries) {
            terms.get(0).commitAlone(entries, Set.of());
        }

        /** All terms run out while nothing here moves; when it goes on, the work is told to stop. */
        void freeze() {
            frozen = true;
            terms.forEach(Held::expire);
        }

        void thaw() {
            frozen = false;
            terms.forEach(term -> tasks.add(() -> end(term)));
        }

        /** In good order: the work stops first. */
        void close() {
            frozen = false;
            spread.seats().close();
            contendsFor.clear();
            List.copyOf(terms).forEach(this::release);
            instances.remove(this);
            List.copyOf(tasks).forEach(Runnable::run);
        }

        void crash() {
            freeze();
            instances.remove(this);
        }

        private void release(Held term) {
            term.surrendering = true;
            end(term);
            term.expire();
        }

        private void end(Held term) {
            boolean before = waits;
            waits = true;
            Objects.requireNonNull(owner).ends(term);
            waits = before;
            assertThat(workedOn.values())
                    .as("what is worked on after the term has ended")
                    .noneMatch(partition -> partition.term().equals(term));
            terms.remove(term);
        }

        @Override
        public void begin(Partition partition) {
            int number = partition.number();
            Partition other = workedOn.put(number, partition);
            assertThat(other == null || !other.term().isHeld())
                    .as("%s begins while %s is worked on", partition, other)
                    .isTrue();
            refuseEarlier(partition);
            if (broken || goesWrong()) {
                throw new IllegalStateException("can't begin");
            }
            int done = partition.state().get("done").map(Integer::parseInt).orElse(0);
            assertThat(done)
                    .as("%s finds what was acknowledged", partition)
                    .isGreaterThanOrEqualTo(acknowledged.getOrDefault(number, 0));
            assertThat(partition.state().entries().keySet())
                    .as("%s finds nothing else", partition)
                    .isEqualTo(done == 0 ? Set.of() : Set.of("done", isOdd(done) ? "odd" : "even"));
            acknowledged.put(number, done);
            begun++;
        }

        private void refuseEarlier(Partition partition) {
            boolean before = calm;
            calm = true;
            List<Partition> earlier = begunBefore.computeIfAbsent(partition.number(), number -> new ArrayList<>());
            for (Partition one : earlier) {
                assertThat(partition.epoch()).isGreaterThan(one.epoch());
                assertThatThrownBy(() -> one.state().commit("late", "yes"))
                        .as("%s commits though %s has begun", one, partition)
                        .isInstanceOfAny(StateStoreException.class, NotHolderException.class);
            }
            earlier.add(partition);
            if (earlier.size() > REMEMBERED) {
                earlier.remove(0);
            }
            calm = before;
        }

        @Override
        public void end(Partition partition) {
            if (!waits && goesWrong()) {
                throw new IllegalStateException("can't end");
            }
            workedOn.remove(partition.number(), partition);
        }
    }

    private @Nullable Partition lastBegun(int partition) {
        List<Partition> all = begunBefore.getOrDefault(partition, List.of());
        return all.isEmpty() ? null : all.get(all.size() - 1);
    }

    private final class SimulatedSeat implements Seat {
        private final Instance instance;
        private final Place place;

        SimulatedSeat(Instance instance, Place place) {
            this.instance = instance;
            this.place = place;
        }

        @Override
        public int number() {
            return place.number;
        }

        @Override
        public @Nullable Term term() {
            Held holder = place.holder;
            return holder != null && holder.instance == instance && !holder.surrendering ? holder : null;
        }

        @Override
        public boolean isUsed() {
            failSometimes();
            return place.epoch > 0;
        }

        @Override
        public Map<String, String> committed() {
            whatElseHappens(instance);
            int kind = trouble(2);
            if (place.isHalfOpen || kind > 1) {
                throw new StateStoreException("no answer");
            }
            StateRecord found = kind == 0 ? place.now : place.before;
            return found == null ? Map.of() : found.entries();
        }

        @Override
        public String pulse() {
            failSometimes();
            Held holder = place.holder;
            return place.epoch + ":" + (holder == null ? 0 : place.renewals);
        }

        @Override
        public void contend(boolean othersFirst) {
            instance.contendsFor.add(place.number);
            instance.goesLast = othersFirst;
        }

        @Override
        public void leave() {
            instance.contendsFor.remove(place.number);
            Held holder = place.holder;
            if (holder != null && holder.instance == instance) {
                instance.release(holder);
            }
        }
    }

    private void failSometimes() {
        if (goesWrong()) {
            throw new StateStoreException("no answer");
        }
    }

    /** A term of one instance in one seat. */
    private final class Held implements Seat.Term, Transactions.TermState {
        private final Instance instance;
        private final Place place;
        private final StateSession session;
        private final Unsettled unsettled = new Unsettled(this::isHeld);
        private boolean over;
        private boolean surrendering;

        Held(Instance instance, Place place, StateSession session) {
            this.instance = instance;
            this.place = place;
            this.session = session;
        }

        void expire() {
            over = true;
            if (place.holder == this) {
                place.holder = null;
            }
        }

        @Override
        public boolean isHeld() {
            return !over;
        }

        @Override
        public boolean isSurrendering() {
            return over || surrendering;
        }

        @Override
        public Transactions.TermState state() {
            return this;
        }

        @Override
        public Unsettled unsettled() {
            return unsettled;
        }

        @Override
        public @Nullable DataSource database() {
            return null;
        }

        @Override
        public Map<String, String> acknowledged() {
            return session.entries();
        }

        @Override
        public Transactions.Ending join(Connection transaction, Map<String, String> entries, Set<String> removals) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void commitAlone(Map<String, String> entries, Set<String> removals) {
            if (over) {
                throw new NotHolderException("over");
            }
            boolean within = instance.commits;
            instance.commits = true;
            whatElseHappens(instance);
            instance.commits = within;
            try {
                session.write(before -> {
                    Map<String, String> next = new HashMap<>(before);
                    removals.forEach(next::remove);
                    next.putAll(entries);
                    return next;
                });
            } catch (StateFenceException e) {
                throw new NotHolderException("fenced");
            }
        }
    }
}
