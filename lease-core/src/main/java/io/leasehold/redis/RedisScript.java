package io.leasehold.redis;

import io.lettuce.core.codec.Base16;
import java.nio.charset.StandardCharsets;

/**
 * A script and the name that the server gives it. Numbers stay texts in scripts: Lua's would round them.
 *
 * @param text the script
 * @param digest the SHA-1 of the text
 */
record RedisScript(String text, String digest) {

    /**
     * Replaces the lease, and tells whoever watches. Fields beside the epoch and the record, and their values, come last. A
     * notice is a hint: where the user may not publish, the write counts all the same. An expiry that somebody set is taken
     * off, because a lease that vanishes looks like one that was lost. PERSIST comes first, because a server whose memory is
     * full refuses HSET only as the first write of a script.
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
     * Changes the state. The values are the version to find, the new one, the lease's id, and then for each entry that
     * changes its field, its old value and its new one. One that is absent is the byte 255. Redis takes back nothing of a
     * script that fails, so each command that could be refused is run once before the first change.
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
     * Whether the user may run the commands that are named, where the server can say so: from version 7. Each is asked about
     * whole, because later servers count its arguments. PERSIST fails on a server that refuses writes. It changes no contents,
     * and every write runs it too. Then the commands are tried without effect, which also finds those that are disabled,
     * and missing permissions before version 7. HSET lacks a value, and the server notices that only after the permission.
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
