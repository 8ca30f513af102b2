package io.leasehold.redis;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Asks all configured sentinels for the master at once. Thread-safe. */
record SentinelPoll(RedisClient client, RedisActivations activations) {

    /**
     * Returns the index of a sentinel that knows the master. That needs an answer from all sentinels within the limit,
     * in which more than half name the master, and none names another one. Otherwise it returns -1.
     */
    CompletableFuture<Integer> findInformed(RedisURI uri, Duration limit) {
        List<CompletableFuture<Optional<SocketAddress>>> asked = uri.getSentinels().stream()
                .map(sentinel -> ask(sentinel, uri.getSentinelMasterId(), limit))
                .toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                .orTimeout(limit.toNanos(), NANOSECONDS)
                .handle((all, failure) -> failure != null
                        ? -1
                        : informed(asked.stream().map(CompletableFuture::join).toList()));
    }

    private static int informed(List<Optional<SocketAddress>> answers) {
        List<SocketAddress> named = answers.stream().flatMap(Optional::stream).toList();
        boolean isAgreed = named.size() > answers.size() / 2 && named.stream().allMatch(named.get(0)::equals);
        return isAgreed ? answers.indexOf(Optional.of(named.get(0))) : -1;
    }

    private CompletableFuture<Optional<SocketAddress>> ask(RedisURI sentinel, String master, Duration limit) {
        return client.connectSentinelAsync(StringCodec.UTF8, sentinel)
                .thenCompose(activations::whenAccepting)
                .thenCompose(connection -> connection
                        .async()
                        .getMasterAddrByName(master)
                        .thenApply(Optional::ofNullable)
                        .toCompletableFuture()
                        .orTimeout(limit.toNanos(), NANOSECONDS)
                        .whenComplete((answer, failure) -> {
                            var unused = connection.closeAsync();
                        }));
    }
}
