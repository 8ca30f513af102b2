package io.leasehold.redis;

import io.leasehold.internal.ChangeAdvice;
import java.util.Optional;
import java.util.regex.Pattern;

/** The error replies of Redis that have a known explanation or remedy. */
enum RedisRefusal {
    NOAUTH("The server requires a user name and a password. Set them.", true),
    WRONGPASS("The user name or the password is wrong, or the user is disabled. Correct the credentials.", true),
    NOPERM(
            "Grant the user access to the keys and channels that begin with the prefix, and the commands EVAL, EVALSHA,"
                    + " HGET, HMGET, HGETALL, HSET, HDEL, EXISTS, PERSIST, PUBLISH, SUBSCRIBE and UNSUBSCRIBE. It also"
                    + " needs SELECT if the database is not 0.",
            false),
    READONLY(
            "This server is a replica now, but the lease needs a master. Connect to the master, or use Sentinel.",
            true),
    MASTERDOWN("This server is a replica that has lost its master. Connect to the master, or use Sentinel.", true),
    LOADING("The server is still loading its data.", false),
    MISCONF("The server rejects writes, because it can't save its data. Check its disk and its log.", false),
    NOREPLICAS("The server has fewer replicas than min-replicas-to-write requires.", false),
    BUSY("Another client's script keeps the server busy.", false),
    CLUSTERDOWN("The cluster does not serve the lease's slot. Check CLUSTER INFO.", true),
    MOVED(
            "The server is part of a Redis Cluster, which is not supported. Use Redis without cluster mode."
                    + ChangeAdvice.BEFORE_A_MOVE,
            true),
    WRONGTYPE(
            "The key holds data that isn't a lease. Delete it if nothing else needs it."
                    + " If the lease is new, you can choose another key prefix instead.",
            false);

    private final String advice;
    private final boolean needsReconnect;
    private final Pattern pattern;

    RedisRefusal(String advice, boolean needsReconnect) {
        this.advice = advice;
        this.needsReconnect = needsReconnect;
        this.pattern = Pattern.compile("\\b" + name() + "\\b");
    }

    /** Finds the error code anywhere in the message, because older servers wrap the errors of a script. */
    static Optional<RedisRefusal> in(String error) {
        for (RedisRefusal refusal : values()) {
            if (refusal.pattern.matcher(error).find()) {
                return Optional.of(refusal);
            }
        }
        return error.contains("can't run this command") ? Optional.of(NOPERM) : Optional.empty();
    }

    String advice() {
        return advice;
    }

    /** Whether the error lasts until the configuration of the server or the application changes. */
    boolean isMisconfiguration() {
        return this == NOAUTH || this == WRONGPASS || this == NOPERM || this == MOVED || this == WRONGTYPE;
    }

    /** Whether a new connection may help, because it may reach another server or use other credentials. */
    boolean needsReconnect() {
        return needsReconnect;
    }
}
