package io.leasehold.redis;

import java.util.Optional;
import java.util.regex.Pattern;

/** The error replies of Redis that have a known explanation or remedy. */
enum RedisRefusal {
    NOAUTH("The server asks for a user name and a password: set them.", true),
    WRONGPASS("The user name or the password is wrong, or the user is disabled: correct them.", true),
    NOPERM(
            "Allow the user the keys and channels that begin with the prefix, and the commands EVAL, EVALSHA, HGET, HMGET,"
                    + " HGETALL, HSET, HDEL, EXISTS, PERSIST, PUBLISH, SUBSCRIBE and UNSUBSCRIBE; and SELECT where the"
                    + " database is not 0.",
            false),
    READONLY(
            "This server is a replica now; the lease is kept by the master: connect to that, or name the sentinels.",
            true),
    MASTERDOWN("This server is a replica without its master: connect to the master, or name the sentinels.", true),
    LOADING("The server is reading its data and answers when it has.", false),
    MISCONF("The server cannot save its data, and takes no writes until it can: look at its disk and its log.", false),
    NOREPLICAS("The server has fewer replicas than it is told to have for writes (min-replicas-to-write).", false),
    BUSY("Another client's script keeps the server busy.", false),
    CLUSTERDOWN("The cluster does not serve the lease's slot: look at CLUSTER INFO.", true),
    MOVED("The server is a node of a cluster, which is not supported: use a Redis without cluster.", true),
    WRONGTYPE(
            "The key holds something that is no lease. If nothing else needs it, delete it; else choose another key"
                    + " prefix.",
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
