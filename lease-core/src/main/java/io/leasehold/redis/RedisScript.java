package io.leasehold.redis;

import io.lettuce.core.codec.Base16;
import java.nio.charset.StandardCharsets;

/**
 * A Lua script and its id on the server. The scripts treat numbers as strings, because Lua would round them.
 *
 * @param text the script
 * @param digest the SHA-1 of the text
 */
record RedisScript(String text, String digest) {

    /**
     * Replaces the lease, and publishes the change. The arguments are the expected epoch and record, the new epoch and
     * record, the channel, and pairs of a further field and its value.
     *
     * <p>The notification is only a hint, so the write succeeds even if the user may not publish. PERSIST removes any
     * expiry, because an expired key would be a lost lease. PERSIST runs first, because a server with full memory refuses
     * HSET only as the first write of a script.
     */
    static final RedisScript WRITE_LEASE = of("""
            if (redis.call('HGET', KEYS[1], 'epoch') or '') ~= ARGV[1]
                or (redis.call('HGET', KEYS[1], 'record') or '') ~= ARGV[2] then
              return 0
            end
            redis.call('PERSIST', KEYS[1])
            redis.call('HSET', KEYS[1], 'epoch', ARGV[3], 'record', ARGV[4], unpack(ARGV, 6))
            redis.pcall('PUBLISH', ARGV[5], ARGV[3])
            return 1
            """);

    /**
     * Changes the state. The arguments are the expected version, the new version and the lease's id. The field, the old
     * value and the new value of each changed entry follow. The byte 255 stands for an absent value.
     *
     * <p>Redis doesn't roll a script back, so each command that could be denied runs once before the first change.
     */
    static final RedisScript WRITE_STATE = of("""
            local version = redis.call('HGET', KEYS[1], 'version')
            if (version or '') ~= ARGV[1] or (not version and redis.call('EXISTS', KEYS[1]) == 1) then
              return 0
            end
            for i = 4, #ARGV, 3 do
              if (redis.call('HGET', KEYS[1], ARGV[i]) or '\\255') ~= ARGV[i + 1] then
                return 0
              end
            end
            redis.call('PERSIST', KEYS[1])
            redis.call('HDEL', KEYS[1], '')
            redis.call('HSET', KEYS[1], 'version', ARGV[2], 'lease', ARGV[3])
            for i = 4, #ARGV, 3 do
              if ARGV[i + 2] == '\\255' then
                redis.call('HDEL', KEYS[1], ARGV[i])
              else
                redis.call('HSET', KEYS[1], ARGV[i], ARGV[i + 2])
              end
            end
            return 1
            """);

    /**
     * Checks that the user may run the given commands, without changing any contents.
     *
     * <ol>
     *   <li>From Redis 7 on, it queries the ACL. Each query has all arguments, because newer servers count them.
     *   <li>It runs PERSIST, as every write does. This fails on a server that refuses writes.
     *   <li>It runs the commands with arguments that have no effect. This finds disabled commands, and missing
     *       permissions before Redis 7. HSET lacks a value, which the server notices only after it has checked the
     *       permission.
     * </ol>
     */
    static final RedisScript MAY_RUN = of("""
            local rest = {HGETALL = {}, HGET = {'f'}, HSET = {'f', 'v'}, HDEL = {'f'}, EXISTS = {}, PERSIST = {}}
            for _, command in ipairs(ARGV) do
              local said, allowed = pcall(redis.acl_check_cmd, command, KEYS[1], unpack(rest[command]))
              if said and not allowed then
                return 0
              end
            end
            redis.call('PERSIST', KEYS[1])
            local idle = {HGET = {''}, HSET = {'', '', ''}, HDEL = {''}, EXISTS = {}}
            for _, command in ipairs(ARGV) do
              local reply = idle[command] and redis.pcall(command, KEYS[1], unpack(idle[command]))
              local failure = type(reply) == 'table' and reply.err or ''
              if failure:find("can't run") then
                return 0
              elseif failure:find('[Uu]nknown') then
                return redis.error_reply('ERR the server refuses the command ' .. command
                  .. '. Enable it, and allow it for this user')
              end
            end
            return 1
            """);

    static RedisScript of(String text) {
        return new RedisScript(text, Base16.digest(text.getBytes(StandardCharsets.UTF_8)));
    }
}
