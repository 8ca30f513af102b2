package io.leasehold.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.SurrenderReason;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * An application that runs on the current build and on the last release. It reads one command from each line of its input, and answers with one
 * line. Both are JSON. It appends the begin and the end of each term to a journal that all processes share.
 */
final class ReleaseProgram implements LeaseListener {
    private final String holder;
    private final Path journal;
    private final StoreClient client;
    private final AtomicLong polls = new AtomicLong();
    private @Nullable LeaderLease lease;
    private @Nullable PartitionWork partitions;
    private @Nullable MongoInvoices invoices;
    private volatile @Nullable Lease term;
    private volatile @Nullable StateSession session;

    private ReleaseProgram(String holder, String address, Path journal) {
        this.holder = holder;
        this.journal = journal;
        this.client = new StoreClient(address);
    }

    public static void main(String[] arguments) throws IOException {
        PrintStream out = new PrintStream(System.out, true, UTF_8);
        System.setOut(System.err);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        ReleaseProgram program = null;
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = JsonMapper.shared().readValue(line, String[].class);
            Object answer;
            try {
                if (words[0].equals("connect")) {
                    program = new ReleaseProgram(arguments[0], words[1], Path.of(words[2]));
                }
                answer = Map.of("result", requireNonNull(program).run(words));
            } catch (Exception | LinkageError e) {
                answer = Map.of("failure", e + ", caused by " + e.getCause());
            }
            out.println(JsonMapper.shared().writeValueAsString(answer));
        }
        Runtime.getRuntime().halt(0);
    }

    private Object run(String[] words) throws Exception {
        switch (words[0]) {
            case "start" -> start(Duration.parse(words[1]));
            case "share" -> share();
            case "commit" -> requireNonNull(term).state().commit(words[1], words[2]);
            case "commit-values" -> TypedValues.commit(requireNonNull(term).state());
            case "commit-row" -> TypedValues.commitRow(requireNonNull(term).state());
            case "late-write" -> writeLate();
            case "open-state" -> {
                invoices = new MongoInvoices(client, Long.parseLong(words[1]), holder);
                return invoices.entries();
            }
            case "begin-transaction" -> requireNonNull(invoices).begin();
            case "commit-transaction" -> requireNonNull(invoices).commit(words[1]);
            case "stop" -> stop();
            default -> {
                return query(words[0]);
            }
        }
        return true;
    }

    private Object query(String name) throws Exception {
        Lease last = term;
        return switch (name) {
            case "connect" ->
                Path.of(LeaderLease.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toURI())
                        .toRealPath()
                        .toString();
            case "epoch" -> last != null && last.isHeld() ? last.epoch() : 0;
            case "entries" -> requireNonNull(last).state().entries();
            case "changed-values" -> TypedValues.changed(requireNonNull(last).state());
            case "row" -> TypedValues.readRow(requireNonNull(last).state());
            case "polls" -> polls.get();
            case "partitions" -> requireNonNull(partitions).count();
            default -> throw new IllegalArgumentException(name);
        };
    }

    private void start(Duration ttl) {
        StoreClient.Pair stores = client.open("orders");
        lease = new LeaderLease(
                StoreClient.settings("orders", holder, ttl),
                observed(LeaseStore.class, stores.lease()),
                observed(StateStore.class, stores.state()));
        lease.addListener(this);
        lease.start();
    }

    private void share() {
        partitions = new PartitionWork(client, holder, journal);
        partitions.start();
    }

    private void stop() {
        if (lease != null) {
            lease.close();
        }
        if (partitions != null) {
            partitions.close();
        }
        client.close();
    }

    /** A commit of the last term that had passed the leader's own checks before a pause. Only the store can refuse it. */
    private void writeLate() {
        requireNonNull(session).write(before -> Map.of("late", "write"));
    }

    private <T> T observed(Class<T> type, T store) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals("read")) {
                        polls.incrementAndGet();
                    }
                    try {
                        Object result = method.invoke(store, arguments);
                        if (result instanceof StateSession opened) {
                            session = opened;
                        }
                        return result;
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                }));
    }

    @Override
    public void onAcquired(Lease acquired) {
        append(journal, holder + " begins " + acquired.epoch());
        term = acquired;
    }

    @Override
    public void onSurrendered(Lease surrendered, SurrenderReason reason) {
        append(journal, holder + " ends " + surrendered.epoch());
    }

    static void append(Path journal, String line) {
        try {
            Files.writeString(journal, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
