package io.leasehold.bench;

import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.json.Json;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.mongodb.MongoStores;
import io.leasehold.s3.S3Stores;
import io.leasehold.s3.SeaweedServer;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.opentest4j.TestAbortedException;

/**
 * Commits a second on S3 and on MongoDB, in turn with plain conditional writes of the same size by the same client.
 *
 * <p>The baselines are {@code PutObject} with {@code If-Match}, and {@code updateOne} on a version field with the write
 * concern {@code majority}. One thread runs 15 rounds of 500 ms, after 10 rounds of warm-up. The small state has 440
 * bytes. Append {@code .s3} or {@code .mongodb} to the part's name to select one store.
 */
final class ConditionalWrites {
    private static final String PART = "conditional-writes";
    private static final int ENTRIES = 10;
    private static final int[] ENTRY_SIZES = {20, 10_000};
    private static final int WARM_UP_ROUNDS = 10;
    private static final int ROUNDS = 15;
    private static final Duration ROUND = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Numbers of equal length, so that all writes differ and have the same size. */
    private long counter = 1_000_000_000;

    private final Table table = new Table();

    private ConditionalWrites() {}

    /** Runs each store in a process of its own. A name such as {@code conditional-writes.s3} selects one. */
    static void measure(List<String> parts, Servers servers, Table table) throws Exception {
        for (String store : List.of("s3", "mongodb")) {
            if (parts.contains("") || parts.contains(PART) || parts.contains(PART + "." + store)) {
                Process process = servers.run(ConditionalWrites.class, store);
                try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
                    output.lines().forEach(table::addIfRow);
                }
                if (process.waitFor() != 0) {
                    throw new IllegalStateException(PART + "." + store + " has failed");
                }
            }
        }
    }

    public static void main(String[] arguments) {
        ConditionalWrites writes = new ConditionalWrites();
        try {
            switch (arguments[0]) {
                case "s3" -> writes.onS3();
                case "mongodb" -> writes.onMongo();
                default -> throw new IllegalArgumentException("There is no store " + arguments[0]);
            }
        } catch (TestAbortedException e) {
            System.err.println("Left out, because " + e.getMessage());
        }
        writes.table.printRows();
        System.exit(0);
    }

    private void onS3() {
        SeaweedServer server = SeaweedServer.shared();
        S3Stores stores = server.stores(TIMEOUT);
        for (int size : ENTRY_SIZES) {
            String name = "size" + size;
            String key = S3Stores.Options.DEFAULT_PREFIX + "plain/" + name;
            PlainWrite plain = PlainWrite.toS3(server.client(), SeaweedServer.BUCKET, key);
            measure("S3 (SeaweedFS)", stores.lease(name), stores.state(name), size, plain);
        }
    }

    private void onMongo() {
        try (MongoReplicaSet server = MongoReplicaSet.start(1);
                MongoClient client = server.newClient()) {
            MongoStores stores = MongoStores.of(client, new MongoStores.Options("bench", "leasehold", TIMEOUT));
            for (int size : ENTRY_SIZES) {
                String name = "size" + size;
                PlainWrite plain = PlainWrite.toMongo(client.getDatabase("bench"), name);
                measure("MongoDB", stores.lease(name), stores.state(name), size, plain);
            }
        }
    }

    private void measure(String store, LeaseStore leases, StateStore states, int entrySize, PlainWrite plain) {
        try (LeaderLease lease = new LeaderLease(LeaseSettings.builder("bench").build(), leases, states)) {
            lease.start();
            await().atMost(Duration.ofMinutes(1)).until(lease::isHeld);
            Lease term = lease.current().orElseThrow();
            String padding = text(entrySize - digits());
            Runnable commit = () -> term.state().commit("entry" + counter % ENTRIES, ++counter + padding);
            for (int entry = 0; entry < ENTRIES; entry++) {
                commit.run();
            }
            int bytes = Json.write(
                            new StateRecord(lease.location(), term.holder(), term.epoch(), 1_000, states.snapshot()))
                    .length;
            String rest = text(bytes - digits());
            String what = "commits a second, a state of " + Table.number(bytes) + " bytes";
            compare(what, store, commit, () -> plain.write(++counter + rest));
        }
    }

    private int digits() {
        return Long.toString(counter).length();
    }

    private static String text(int length) {
        return new Random(1)
                .ints(length, 'a', 'z' + 1)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    /** The share is the median of the rounds' shares, because the machine's speed drifts. The two take turns to go first. */
    private void compare(String what, String store, Runnable commit, Runnable plain) {
        List<Double> rates = new ArrayList<>();
        List<Double> baselines = new ArrayList<>();
        List<Double> shares = new ArrayList<>();
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            boolean plainFirst = round % 2 == 0;
            double first = perSecond(plainFirst ? plain : commit);
            double second = perSecond(plainFirst ? commit : plain);
            double rate = plainFirst ? second : first;
            double baseline = plainFirst ? first : second;
            if (round >= 0) {
                rates.add(rate);
                baselines.add(baseline);
                shares.add(100 * rate / baseline);
            }
        }
        Table.Values share = new Table.Values(shares);
        Table.Values baseline = new Table.Values(baselines);
        String beside = Table.number(share.median()) + " % (" + share.range() + ") of "
                + Table.number(baseline.median()) + " (" + baseline.range() + ") plain conditional writes";
        table.add(what, store, "", new Table.Values(rates), beside);
    }

    private static double perSecond(Runnable write) {
        long begunNs = System.nanoTime();
        long done = 0;
        long elapsedNs;
        do {
            write.run();
            done++;
            elapsedNs = System.nanoTime() - begunNs;
        } while (elapsedNs < ROUND.toNanos());
        return done * 1e9 / (double) elapsedNs;
    }
}
