package io.leasehold.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.redis.RedisServer;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/** A Redis server. Its contents are named by key and field, with a blank between them. */
final class RedisStorage implements Storage {
    private static final String DUMP = """
            local all = {}
            for _, key in ipairs(redis.call('KEYS', '*')) do
              for _, field in ipairs(redis.call('HKEYS', key)) do
                all[key .. ' ' .. field] = redis.call('HGET', key, field)
              end
            end
            return cjson.encode(all)
            """;

    private final RedisServer server = new RedisServer();

    RedisStorage() {
        server.start();
    }

    RedisServer server() {
        return server;
    }

    @Override
    public String address() {
        return "redis://127.0.0.1:" + server.port();
    }

    @Override
    public Map<String, String> dump() {
        return JsonMapper.shared()
                .readValue(server.command("EVAL", DUMP, "0"), new TypeReference<TreeMap<String, String>>() {});
    }

    @Override
    public void load(Map<String, String> contents) {
        contents.forEach((name, value) -> {
            String[] parts = name.split(" ", 2);
            assertThat(server.command("HSET", parts[0], parts[1], value)).startsWith(":");
        });
    }

    @Override
    public void close() {
        server.close();
    }
}
