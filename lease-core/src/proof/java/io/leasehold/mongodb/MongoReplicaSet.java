package io.leasehold.mongodb;

import static io.leasehold.mongodb.MongoProcess.PASSWORD;
import static io.leasehold.mongodb.MongoProcess.USER;
import static io.leasehold.mongodb.MongoProcess.await;
import static java.util.stream.Collectors.joining;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.bson.Document;
import org.jspecify.annotations.Nullable;

/**
 * A real MongoDB replica set on the loopback address, with fail points enabled. Its processes end with the JVM at the latest.
 *
 * <p>The primary changes only when a test asks for it, so a slow machine causes no election.
 */
public final class MongoReplicaSet implements AutoCloseable {
    private static final Duration ELECTION_TIMEOUT = Duration.ofHours(1);
    private static @Nullable MongoReplicaSet shared;

    private final List<MongoProcess> members = new ArrayList<>();

    private MongoReplicaSet() {}

    /** The set of one member for tests that do it no harm. Don't close it. */
    public static synchronized MongoReplicaSet shared() {
        if (shared == null) {
            shared = start(1);
        }
        return shared;
    }

    /** Starts a set with further options of {@code mongod}, and returns when it has a primary. */
    public static MongoReplicaSet start(int members, String... options) {
        List<String> all = new ArrayList<>(List.of("--replSet=rs"));
        all.addAll(List.of(options));
        MongoReplicaSet set = new MongoReplicaSet();
        try {
            for (int i = 0; i < members; i++) {
                set.members.add(new MongoProcess(all));
            }
            set.initiate();
            return set;
        } catch (RuntimeException e) {
            set.close();
            throw e;
        }
    }

    /** Starts a set of one member that enforces permissions. The user of {@link #uri()} has them all. */
    public static MongoReplicaSet startWithAuthentication() {
        try {
            Path key = Files.writeString(Files.createTempFile("mongod", ".key"), "dummykey");
            key.toFile().deleteOnExit();
            return start(1, "--keyFile=" + key);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The name of a database that no other test uses. */
    public static String newDatabase() {
        return "test_" + UUID.randomUUID().toString().replace("-", "");
    }

    /** Connects to this port only, which may be a proxy's. Append further options with {@code &}. */
    public static String directUri(int port) {
        return MongoProcess.uri(USER, PASSWORD, port);
    }

    private void initiate() {
        members.forEach(MongoProcess::awaitStart);
        List<Map<String, Object>> hosts = members.stream()
                .map(member -> Map.<String, Object>of("_id", members.indexOf(member), "host", member.address()))
                .toList();
        Map<String, Object> settings =
                Map.of("electionTimeoutMillis", ELECTION_TIMEOUT.toMillis(), "heartbeatIntervalMillis", 200);
        members.get(0)
                .admin(new Document("replSetInitiate", Map.of("_id", "rs", "members", hosts, "settings", settings)));
        await("the members", () -> members.stream().allMatch(member -> member.isSecondary() || member.isPrimary()));
        elect(members);
        primary().createRoot(members.size());
    }

    /** The connection string, with dummy credentials and without a database. Append further options with {@code &}. */
    public String uri() {
        return uri(USER, PASSWORD);
    }

    /** Like {@link #uri()}, for another user of the database {@code admin}. */
    public String uri(String user, String password) {
        return "mongodb://" + user + ":" + password + "@"
                + members.stream().map(MongoProcess::address).collect(joining(","))
                + "/?replicaSet=rs&authSource=admin";
    }

    /** A client for the caller to close. */
    public MongoClient newClient() {
        return MongoClients.create(uri());
    }

    /** The port of the current primary. */
    public int primaryPort() {
        return primary().port();
    }

    /** Runs a command in the primary's database {@code admin}, such as {@code configureFailPoint}. */
    public Document admin(Document command) {
        return primary().admin(command);
    }

    /** Makes commands fail for the clients with this application name. Blanks separate the commands' names. */
    void failCommand(String application, String commands, Object mode, Map<String, Object> failure) {
        Document data = new Document(failure)
                .append("failCommands", List.of(commands.split(" ")))
                .append("appName", application);
        admin(new Document("configureFailPoint", "failCommand")
                .append("mode", mode)
                .append("data", data));
    }

    void stopFailing() {
        admin(new Document("configureFailPoint", "failCommand").append("mode", "off"));
    }

    /** Makes the primary a secondary, and returns when another member is the primary. */
    public void stepDown() {
        MongoProcess former = primary();
        List<MongoProcess> others = secondaries();
        former.admin(new Document("replSetStepDown", 120).append("secondaryCatchUpPeriodSecs", 100));
        elect(others);
        await(
                "the former primary to become electable",
                () -> !former.admin(new Document("replSetFreeze", 0)).isEmpty());
    }

    /** Kills the primary. Returns when another member is the primary, or at once if fewer than two are left. */
    public void killPrimary() {
        MongoProcess former = primary();
        former.close();
        members.remove(former);
        if (members.size() > 1) {
            elect(members);
        }
    }

    /** With one member, a linearizable read waits for the next periodic flush, which is up to 100 ms away by default. */
    public void flushJournalOften() {
        admin(new Document("setParameter", 1).append("journalCommitInterval", 5));
    }

    List<MongoProcess> secondaries() {
        return members.stream().filter(member -> !member.isPrimary()).toList();
    }

    private MongoProcess primary() {
        return members.stream()
                .filter(MongoProcess::isPrimary)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("The replica set has no primary"));
    }

    /** Only a member with the newest data can win, so each one tries. */
    private static void elect(List<MongoProcess> candidates) {
        await(
                "an election",
                () -> candidates.stream().anyMatch(MongoReplicaSet::hasWon)
                        || candidates.stream().anyMatch(MongoReplicaSet::stepUp));
        await("a writable primary", () -> candidates.stream().anyMatch(MongoProcess::isPrimary));
    }

    /** True before the winner accepts writes. */
    private static boolean hasWon(MongoProcess member) {
        return member.admin(new Document("replSetGetStatus", 1)).getInteger("myState") == 1;
    }

    private static boolean stepUp(MongoProcess member) {
        try {
            member.admin(new Document("replSetStepUp", 1));
            return true;
        } catch (MongoCommandException e) {
            return false;
        }
    }

    /** Kills all members and deletes their data. */
    @Override
    public void close() {
        members.forEach(MongoProcess::close);
    }
}
