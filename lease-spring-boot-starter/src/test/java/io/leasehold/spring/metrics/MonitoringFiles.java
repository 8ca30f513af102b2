package io.leasehold.spring.metrics;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.json.JsonMapper;

/** The alert rules and the dashboard that are in the starter's jar. */
final class MonitoringFiles {
    static final Path ALERTS = Path.of("src/main/resources/io/leasehold/prometheus/lease-alerts.yml");
    static final Path DASHBOARD = Path.of("src/main/resources/io/leasehold/prometheus/lease-dashboard.json");

    private static final Set<String> KEYS_OF_QUERIES = Set.of("expr", "definition");

    private MonitoringFiles() {}

    /** All queries of a file, in order. JSON is YAML, too. */
    static List<String> queries(Path file) throws IOException {
        return values(new Yaml().load(Files.readString(file)), KEYS_OF_QUERIES)
                .map(String::valueOf)
                .toList();
    }

    static List<String> alerts() throws IOException {
        return texts(new Yaml().load(Files.readString(ALERTS)), "alert");
    }

    /** The titles of the dashboard's panels. */
    static List<String> panels() throws IOException {
        return texts(panelNodes(), "title");
    }

    /** The queries of one panel. */
    static List<String> panel(String title) throws IOException {
        return texts(panelNodes().get(panels().indexOf(title)), "expr");
    }

    /** Replaces the dashboard's variables. */
    static String asGrafana(String query, String job) {
        return query.replace("$namespace", ".*")
                .replace("$name", "orders")
                .replace("$job", job)
                .replace("$__rate_interval", "2m");
    }

    private static List<?> panelNodes() throws IOException {
        return JsonMapper.shared().readerForListOf(Object.class).at("/panels").readValue(Files.readString(DASHBOARD));
    }

    private static List<String> texts(Object node, String key) {
        return values(node, Set.of(key)).map(String::valueOf).toList();
    }

    /** The values of some keys, wherever they are. */
    static Stream<Object> values(Object node, Set<String> keys) {
        if (node instanceof Map<?, ?> map) {
            return map.entrySet().stream()
                    .flatMap(entry -> keys.contains(String.valueOf(entry.getKey()))
                            ? Stream.of(entry.getValue())
                            : values(entry.getValue(), keys));
        }
        return node instanceof Collection<?> items
                ? items.stream().flatMap(item -> values(item, keys))
                : Stream.empty();
    }
}
