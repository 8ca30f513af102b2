package io.leasehold.redis;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/** Asks all configured sentinels for the master at once. Thread-safe. */
record SentinelMajority(RedisClient client, RedisActivations activations) {

    /**
     * @param epoch rises with each failover that the sentinel knows of
     * @param hasReached whether that master has answered the sentinel since the sentinel's start
     */
    private record Answer(int sentinel, String master, long epoch, boolean hasReached) {
        Answer(int sentinel, Map<String, String> fields) {
            this(
                    sentinel,
                    fields.get("ip") + ":" + fields.get("port"),
                    Long.parseLong(fields.getOrDefault("config-epoch", "0")),
                    !"".equals(fields.get("runid")));
        }

        /** Whether this sentinel's master may be the right one, and only be restarting. */
        boolean vetoes(Answer other) {
            return !master.equals(other.master) && (epoch > other.epoch || (epoch == other.epoch && hasReached));
        }
    }

    /**
     * Returns the index of a sentinel whose master more than half of them name, and none vetoes. Fails if there is none.
     * The failure is a refused login if more than half refuse it, and no other names a master.
     *
     * @param limit how long a sentinel may take to answer
     */
    CompletableFuture<Integer> findMember(RedisURI uri, Duration limit) {
        List<CompletableFuture<Answer>> asked = IntStream.range(
                        0, uri.getSentinels().size())
                .mapToObj(sentinel -> ask(uri, sentinel, limit).orTimeout(limit.toNanos(), NANOSECONDS))
                .toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                .handle((all, failure) -> choose(asked));
    }

    private CompletableFuture<Answer> ask(RedisURI uri, int sentinel, Duration limit) {
        return client.connectSentinelAsync(StringCodec.UTF8, uri.getSentinels().get(sentinel))
                .thenCompose(activations::whenAccepting)
                .thenCompose(connection -> connection
                        .async()
                        .master(uri.getSentinelMasterId())
                        .thenApply(fields -> new Answer(sentinel, fields))
                        .toCompletableFuture()
                        .orTimeout(limit.toNanos(), NANOSECONDS)
                        .whenComplete((answer, failure) -> {
                            var unused = connection.closeAsync();
                        }));
    }

    private static int choose(List<CompletableFuture<Answer>> asked) {
        List<Answer> answers = new ArrayList<>();
        List<CompletionException> refusals = new ArrayList<>();
        for (CompletableFuture<Answer> each : asked) {
            try {
                answers.add(each.join());
            } catch (CompletionException e) {
                if (RedisFailure.refusesLogin(e)) {
                    refusals.add(e);
                }
            }
        }
        int half = asked.size() / 2;
        if (answers.isEmpty() && refusals.size() > half) {
            throw refusals.get(0);
        }
        return answers.stream()
                .filter(own -> answers.stream()
                                .filter(other -> other.master.equals(own.master))
                                .count()
                        > half)
                .filter(own -> answers.stream().noneMatch(other -> other.vetoes(own)))
                .findFirst()
                .orElseThrow()
                .sentinel;
    }
}
