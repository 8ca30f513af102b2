package io.leasehold.nfs;

import io.leasehold.nfs.History.Term;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;

/** Disturbs two instances on two NFS clients. Reports times, and fails if a guarantee is broken or progress stops. */
final class NfsScenarios {
    private static final int HAND_OVERS = 6;
    private static final int COMMITS = 20;
    private static final Duration SHORT_OUTAGE = Duration.ofSeconds(5);
    private static final Duration LONG_OUTAGE = InstanceProgram.SETTINGS.ttl().plusSeconds(5);

    /** A delegation of an unreachable client blocks the others for up to 90 s. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

    private final History history;
    private final Instance first;
    private final Instance second;
    private final List<String> failures = new ArrayList<>();

    private NfsScenarios(History history, Instance first, Instance second) {
        this.history = history;
        this.first = first;
        this.second = second;
    }

    public static void main(String[] args) throws Exception {
        String version = args[0];
        History history = new History();
        try (Instance first = new Instance("client1", "lease" + version, history);
                Instance second = new Instance("client2", "lease" + version, history)) {
            new NfsScenarios(history, first, second).run(version);
        } finally {
            history.takeWarnings().forEach(System.out::println);
        }
    }

    private void run(String version) throws Exception {
        awaitTermAfter(0);
        awaitStandby();
        handOvers();
        if (!version.equals("3")) {
            requireDelegations();
        }
        cutStandby();
        deadLeader();
        staleHandles(version);
        frozenLeader();
        shortOutage();
        longOutage();
        failures.addAll(history.violations());
        if (!failures.isEmpty()) {
            throw new AssertionError(String.join("\n", failures));
        }
        report(history.summary() + ", no overlap, nothing lost");
    }

    private void handOvers() throws Exception {
        List<String> times = new ArrayList<>();
        for (int i = 0; i < HAND_OVERS; i++) {
            Term old = history.latest();
            long startNs = System.nanoTime();
            leader().send("step-down");
            Term next = awaitTermAfter(old.epoch());
            check(!next.client().equals(old.client()), "The standby did not take over from " + old);
            times.add(seconds(next.acquiredNs() - startNs));
            awaitStandby();
        }
        check(report("Hand-overs: " + String.join(", ", times)).isEmpty(), "The hand-overs caused warnings");
    }

    /** Unless an ordinary read gets a delegation, the next two scenarios show nothing. */
    private void requireDelegations() throws Exception {
        shell("echo text >/export/delegated; cat /client1/delegated >/dev/null;"
                + " grep -q 'type: deleg.*delegated' /proc/fs/nfsd/clients/*/states; rm /client1/delegated");
    }

    private void cutStandby() throws Exception {
        Term term = history.latest();
        Instance standby = standby();
        // Each renewal recalls the standby's delegation, so the standby has to poll last before it is cut.
        shell("kill -STOP " + leader().pid());
        Thread.sleep(InstanceProgram.SETTINGS.renewInterval().multipliedBy(3).toMillis());
        setLink(standby, "down");
        shell("kill -CONT " + leader().pid());
        long pauseNs = longestPauseNs(term, LONG_OUTAGE);
        setLink(standby, "up");
        await("the standby reads again", () -> Boolean.parseBoolean(standby.send("reachable")));
        pauseNs = Math.max(pauseNs, longestPauseNs(term, LONGEST_PAUSE.multipliedBy(2)));
        check(history.latest().equals(term), "A standby that lost its link ended " + term);
        check(pauseNs < LONGEST_PAUSE.toNanos(), "A standby that lost its link stopped the commits");
        awaitStandby();
        report("Cut standby: longest time without a commit " + seconds(pauseNs));
    }

    /** After the hand-overs, the successor has old terms to clean up, and so replaces the clean-up stamp. */
    private void deadLeader() throws Exception {
        long epoch = history.latest().epoch();
        Instance old = leader();
        setLink(old, "down");
        long startNs = System.nanoTime();
        await("the standby takes over", () -> history.latest().epoch() > epoch);
        Term next = history.latest();
        long takeoverNs = next.acquiredNs() - startNs;
        long pauseNs = longestPauseNs(next, LONGEST_PAUSE.multipliedBy(2));
        check(takeoverNs < LONG_OUTAGE.plus(LONGEST_PAUSE).toNanos(), "A dead leader delayed the takeover");
        check(pauseNs < LONGEST_PAUSE.toNanos(), "A dead leader stopped its successor's commits");
        setLink(old, "up");
        await("the old leader reads again", () -> Boolean.parseBoolean(old.send("reachable")));
        awaitStandby();
        awaitRenewalOf(history.latest());
        report("Dead leader: replaced after " + seconds(takeoverNs) + ", longest time without a commit "
                + seconds(pauseNs));
    }

    private static void setLink(Instance instance, String state) throws IOException, InterruptedException {
        shell("ip link set " + instance.client().replace("client", "server") + " " + state);
    }

    /** Watches a term for some time, and returns its longest time without a commit. */
    private long longestPauseNs(Term term, Duration time) throws InterruptedException {
        long startNs = System.nanoTime();
        long committedNs = startNs;
        long committed = history.lastCommitted(term);
        long longestNs = 0;
        for (long nowNs = startNs; nowNs - startNs < time.toNanos(); nowNs = System.nanoTime()) {
            longestNs = Math.max(longestNs, nowNs - committedNs);
            if (history.lastCommitted(term) > committed) {
                committed = history.lastCommitted(term);
                committedNs = nowNs;
            }
            Thread.sleep(100);
        }
        return longestNs;
    }

    private void staleHandles(String version) throws Exception {
        boolean lease = Boolean.parseBoolean(standby().send("stale-lease"));
        boolean state = Boolean.parseBoolean(standby().send("stale-state"));
        // An NFS 4 server keeps a replaced file while it is open.
        check((lease && state) || !version.equals("3"), "The test did not produce stale handles");
        check(
                report("Stale handle provoked: lease " + lease + ", state " + state)
                        .isEmpty(),
                "Reading replaced files caused warnings");
    }

    private void frozenLeader() throws Exception {
        long epoch = history.latest().epoch();
        long pid = leader().pid();
        shell("kill -STOP " + pid);
        long startNs = System.nanoTime();
        Term next = awaitTermAfter(epoch);
        shell("kill -CONT " + pid);
        awaitStandby();
        awaitRenewalOf(next);
        report("Frozen leader: replaced after " + seconds(next.acquiredNs() - startNs));
    }

    /** Cuts the links. A restart would add the grace period of NFS 4 to the outage. */
    private void shortOutage() throws Exception {
        Term term = history.latest();
        long unverified = leader().number("unverified");
        shell("ip link set server1 down; ip link set server2 down");
        long committed = history.lastCommitted(term);
        Thread.sleep(SHORT_OUTAGE.toMillis());
        check(history.lastCommitted(term) < committed + COMMITS, "The short outage did not stop the commits");
        shell("ip link set server1 up; ip link set server2 up");
        awaitRenewalOf(term);
        report("Short outage: unverified renewals: " + (leader().number("unverified") - unverified));
    }

    private void longOutage() throws Exception {
        long epoch = history.latest().epoch();
        Instance old = leader();
        long unverified = old.number("unverified");
        shell("rpc.nfsd 0");
        Thread.sleep(LONG_OUTAGE.toMillis());
        check(!old.send("phase").equals("HOLDING"), "The leader did not step down while the server was stopped");
        check(history.latest().epoch() == epoch, "A term began while the server was stopped");
        unverified = old.number("unverified") - unverified;
        check(unverified > 0, "The blocked renewal was not counted as unverified");
        shell("rpc.nfsd --grace-time 10 4");
        long startNs = System.nanoTime();
        Term next = awaitTermAfter(epoch);
        awaitStandby();
        report("Long outage: unverified renewals: " + unverified + ", next leader "
                + seconds(next.acquiredNs() - startNs) + " after the restart");
    }

    private Instance leader() {
        return history.latest().client().equals(first.client()) ? first : second;
    }

    private Instance standby() {
        return leader().equals(first) ? second : first;
    }

    private Term awaitTermAfter(long epoch) throws Exception {
        await("a leader after epoch " + epoch + " commits", () -> {
            Term term = history.latest();
            return term.epoch() > epoch && history.lastCommitted(term) >= term.checkpoint() + COMMITS;
        });
        return history.latest();
    }

    private void awaitStandby() throws Exception {
        await(
                "the standby has seen the leader",
                () -> standby().send("phase").equals("STANDBY")
                        && standby().number("epoch") == history.latest().epoch());
    }

    private void awaitRenewalOf(Term term) throws Exception {
        long confirmed = leader().number("confirmed");
        long committed = history.lastCommitted(term);
        await(
                term + " renews and commits",
                () -> leader().number("confirmed") > confirmed && history.lastCommitted(term) >= committed + COMMITS);
        check(history.latest().equals(term), term + " lost the lease");
    }

    /** Prints the result of a scenario with its warnings, and returns them. */
    private List<String> report(String result) {
        System.out.println("  " + result);
        List<String> warnings = history.takeWarnings();
        warnings.forEach(warning -> System.out.println("      " + warning));
        return warnings;
    }

    private void check(boolean condition, String failure) {
        if (!condition) {
            failures.add(failure);
        }
    }

    static void await(String event, Callable<Boolean> condition) throws Exception {
        long startNs = System.nanoTime();
        while (!condition.call()) {
            if (System.nanoTime() - startNs > Instance.TIMEOUT.toNanos()) {
                throw new AssertionError("Timed out waiting until " + event);
            }
            Thread.sleep(200);
        }
    }

    static void shell(String command) throws IOException, InterruptedException {
        if (new ProcessBuilder("sh", "-ec", command).inheritIO().start().waitFor() != 0) {
            throw new IOException("Command failed: " + command);
        }
    }

    private static String seconds(long durationNs) {
        return String.format(Locale.ROOT, "%.1f s", durationNs / 1e9);
    }
}
