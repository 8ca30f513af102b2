package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseSettings;
import io.leasehold.state.StateStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Instances in this process that share partitions through a real store. Closing it asserts that their work was safe. */
final class Deployment implements AutoCloseable {
    static final String NAME = "outbox";

    private final SharedStore store;
    private final int count;
    private final RecordedWork work = new RecordedWork();
    private final List<RunningInstance> running = new CopyOnWriteArrayList<>();
    private final List<SharedStore.Client> clients = new ArrayList<>();
    private final SharedStore.Client observer;
    private Duration ttl = Duration.ofHours(1);

    Deployment(SharedStore store, int count) {
        this.store = store;
        this.count = count;
        this.observer = connect();
    }

    static String member(int number) {
        return NAME + "-" + number;
    }

    RecordedWork work() {
        return work;
    }

    List<RunningInstance> running() {
        return List.copyOf(running);
    }

    Partitions.Stores storesOf(int member) {
        return observer.open(member(member));
    }

    /** Applies to the instances that start from now on. */
    void useShortTtl() {
        ttl = Duration.ofSeconds(2);
        work.allowExpiry();
    }

    List<RunningInstance> start(int instances) {
        return Stream.generate(() -> start(instance -> {})).limit(instances).toList();
    }

    RunningInstance start(Consumer<RunningInstance> preparation) {
        LeaseSettings settings = LeaseSettings.builder(NAME)
                .holderPrefix("instance" + clients.size())
                .ttl(ttl)
                .renewInterval(Duration.ofMillis(200))
                .build();
        RunningInstance instance = new RunningInstance(settings, count, connect(), work);
        preparation.accept(instance);
        running.add(instance);
        instance.partitions().start();
        return instance;
    }

    private SharedStore.Client connect() {
        SharedStore.Client client = store.connect();
        clients.add(client);
        return client;
    }

    void stop(RunningInstance instance) {
        instance.partitions().close();
        running.remove(instance);
    }

    void stopAll() {
        running().parallelStream().forEach(this::stop);
    }

    /** Waits until each instance holds one member lease and works on its share, with records if the store has them. */
    void awaitBalance() {
        StateStore first = storesOf(0).state();
        List<StateStore> records = IntStream.range(0, count)
                .mapToObj(first::partition)
                .flatMap(Optional::stream)
                .toList();
        int least = count / running.size();
        await().untilAsserted(() -> {
            work.assertSafe();
            assertThat(running)
                    .as("%s", running)
                    .allMatch(instance -> instance.heldLeases().size() == 1)
                    .map(instance -> instance.working().size())
                    .allMatch(size -> size == least || size == least + 1);
            assertThat(workedOn(running)).as("%s", running).hasSize(count);
            for (int number = 0; number < records.size(); number++) {
                assertThat(records.get(number).head().epoch()).isEqualTo(work.epoch(number));
            }
        });
    }

    static List<Integer> workedOn(List<RunningInstance> instances) {
        return instances.stream()
                .flatMap(instance -> instance.working().stream())
                .distinct()
                .toList();
    }

    @Override
    public void close() {
        stopAll();
        clients.forEach(SharedStore.Client::close);
        work.assertSafe();
    }
}
