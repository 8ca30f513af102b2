package io.leasehold.redis;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;

/** Asks all configured sentinels for the master at once. Thread-safe. */
record SentinelMajority(RedisClient client, RedisActivations activations) {
    private static final Object LOGIN_REFUSED = new Object();

    /**
     * Returns the index of a sentinel that names the same master as more than half of them. Fails with their refusal if
     * more than half refuse the login. Is cancelled if all have answered without a majority.
     *
     * @param end closes the connections to the sentinels when it completes
     */
    CompletableFuture<Integer> findMember(RedisURI uri, CompletionStage<?> end) {
        CompletableFuture<Integer> member = new CompletableFuture<>();
        Map<Object, Integer> votes = new ConcurrentHashMap<>();
        CompletableFuture<?>[] answers =
                new CompletableFuture<?>[uri.getSentinels().size()];
        for (int i = 0; i < answers.length; i++) {
            int sentinel = i;
            answers[i] = ask(uri, sentinel, end).whenComplete((master, failure) -> {
                Object vote = failure != null && RedisFailure.refusesLogin(failure) ? LOGIN_REFUSED : master;
                if (vote != null && votes.merge(vote, 1, Integer::sum) > answers.length / 2) {
                    boolean unused =
                            failure == null ? member.complete(sentinel) : member.completeExceptionally(failure);
                }
            });
        }
        Future<?> unused = CompletableFuture.allOf(answers).handle((all, failure) -> member.cancel(false));
        return member;
    }

    /** The address is null if the sentinel doesn't know the master. */
    private CompletableFuture<SocketAddress> ask(RedisURI uri, int sentinel, CompletionStage<?> end) {
        return client.connectSentinelAsync(StringCodec.UTF8, uri.getSentinels().get(sentinel))
                .thenCompose(activations::whenAccepting)
                .thenCompose(connection -> {
                    end.handle((done, failure) -> connection.closeAsync());
                    return connection.async().getMasterAddrByName(uri.getSentinelMasterId());
                });
    }
}
