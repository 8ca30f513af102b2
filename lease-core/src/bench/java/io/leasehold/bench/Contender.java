package io.leasehold.bench;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What is measured: a library with a server, and what it is compared with. */
enum Contender {
    CURATOR("Curator LeaderLatch, ZooKeeper", Server.ZOOKEEPER, null),
    SPRING_REDIS("Spring Integration, Redis", Server.REDIS, null),
    SPRING_POSTGRES("Spring Integration, PostgreSQL", Server.POSTGRES, null),
    FILES("Files", Server.NONE, CURATOR),
    FILES_STATE("Files, with state", Server.NONE, CURATOR),
    REDIS("Redis", Server.REDIS, SPRING_REDIS),
    REDIS_STATE("Redis, with state", Server.REDIS, SPRING_REDIS),
    POSTGRES("PostgreSQL", Server.POSTGRES, SPRING_POSTGRES),
    POSTGRES_STATE("PostgreSQL, with state", Server.POSTGRES, SPRING_POSTGRES),
    KUBERNETES_STATE("Kubernetes (stand-in), with state", Server.KUBERNETES, null);

    final String label;
    final Server server;
    /** Another library on the same server, or the quickest of them; null for other libraries. */
    final @Nullable Contender peer;

    Contender(String label, Server server, @Nullable Contender peer) {
        this.label = label;
        this.server = server;
        this.peer = peer;
    }

    /** Connects to the server, whose address is in the system properties. */
    Elections connect(Duration ttl) {
        return switch (this) {
            case CURATOR -> OtherElections.curator(ttl);
            case SPRING_REDIS -> OtherElections.springRedis(ttl);
            case SPRING_POSTGRES -> OtherElections.springPostgres(ttl);
            case FILES, FILES_STATE -> LeaseholdElections.files(ttl, this == FILES_STATE);
            case REDIS, REDIS_STATE -> LeaseholdElections.redis(ttl, this == REDIS_STATE);
            case POSTGRES, POSTGRES_STATE -> LeaseholdElections.postgres(ttl, this == POSTGRES_STATE);
            case KUBERNETES_STATE -> LeaseholdElections.kubernetes(ttl);
        };
    }

    /** Those whose server is there; {@code -Dleasehold.bench.only=FILES,REDIS} picks some. */
    static List<Contender> available(Servers servers) {
        List<String> only =
                List.of(System.getProperty("leasehold.bench.only", "").split(",", -1));
        return Stream.of(values())
                .filter(contender -> servers.has(contender.server))
                .filter(contender -> only.contains("") || only.contains(contender.name()))
                .toList();
    }
}
