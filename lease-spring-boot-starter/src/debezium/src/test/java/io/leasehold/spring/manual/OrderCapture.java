package io.leasehold.spring.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.debezium.embedded.Connect;
import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.DebeziumEngine.ChangeConsumer;
import io.debezium.engine.DebeziumEngine.ConnectorCallback;
import io.leasehold.spring.LeaderStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.MemoryOffsetBackingStore;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.stereotype.Component;

@Component
class OrderCapture implements LeaderStream {
    private final ObjectMapper json = new ObjectMapper();
    private final Properties database;
    private final RowChanges rows;

    OrderCapture(@Qualifier("orderDatabase") Properties database, RowChanges rows) {
        this.database = database;
        this.rows = rows;
    }

    @Override
    public void read(Reading reading) throws Exception {
        var started = new CompletableFuture<Void>();
        var ended = new CompletableFuture<Void>();
        var engine = DebeziumEngine.create(Connect.class)
                .using(settings(reading.position().orElse("")))
                .using(new ConnectorCallback() {
                    @Override
                    public void pollingStarted() {
                        started.complete(null);
                    }
                })
                .using((success, message, error) -> ended.completeExceptionally(new Exception(message, error)))
                .notifying(consumer(reading))
                .build();
        var thread = new Thread(engine, "orders-engine");
        thread.start();
        try {
            ended.get(); // A hand-over interrupts this after the running batch.
        } finally {
            // An engine can't be closed while it starts, and closing takes longer than a hand-over waits.
            var closing = new FutureTask<>(() -> {
                CompletableFuture.anyOf(started, ended).join();
                engine.close();
                thread.interrupt(); // It can still wait for a poll that was never started.
                return null;
            });
            new Thread(closing, "orders-engine-stop").start();
        }
    }

    /** Commits only between the source's transactions. Within one, Debezium can resume at the wrong change. */
    private ChangeConsumer<ChangeEvent<SourceRecord, SourceRecord>> consumer(Reading reading) {
        List<SourceRecord> pending = new ArrayList<>();
        return (changes, committer) -> {
            reading.keepAlive();
            List<SourceRecord> batch = new ArrayList<>();
            ChangeEvent<SourceRecord, SourceRecord> last = null;
            for (var change : changes) {
                if (!change.value().topic().equals("orders.transaction")) pending.add(change.value());
                Object type = change.value().sourceOffset().get("messageType"); // null in a snapshot
                if (!pending.isEmpty() && (type == null || type.equals("COMMIT"))) {
                    batch.addAll(pending);
                    pending.clear();
                    last = change;
                }
            }
            if (last == null) return;
            batch.removeIf(change -> change.topic().startsWith("__debezium-heartbeat"));
            reading.handle(json.valueToTree(last.value().sourceOffset()).toString(), () -> batch.forEach(rows::apply));
            committer.markProcessed(last); // lets PostgreSQL remove its log
            committer.markBatchFinished();
        };
    }

    private Properties settings(String position) {
        var settings = new Properties();
        settings.put("name", "orders");
        settings.put("topic.prefix", "orders");
        settings.put("connector.class", "io.debezium.connector.postgresql.PostgresConnector");
        settings.put("plugin.name", "pgoutput");
        settings.put("publication.autocreate.mode", "filtered");
        settings.put("provide.transaction.metadata", "true");
        settings.put("tombstones.on.delete", "false");
        settings.put("heartbeat.interval.ms", "5000"); // keeps a quiet table from counting as silent
        // Without a transaction to confirm, the slot of a quiet table keeps the log of all other tables.
        settings.put("heartbeat.action.query", "select pg_logical_emit_message(true, 'debezium-heartbeat', '')");
        settings.put("message.prefix.exclude.list", "debezium-heartbeat");
        settings.put("errors.max.retries", "0"); // the starter reconnects
        settings.put("internal.task.management.timeout.ms", "3600000"); // a start that times out leaves its task
        settings.put("offset.flush.interval.ms", "0");
        settings.put("offset.storage", Offsets.class.getName());
        settings.put("offset.storage.position", position);
        settings.putAll(database);
        return settings;
    }

    /** Gives the engine the stream's position as its first offset. */
    public static class Offsets extends MemoryOffsetBackingStore {
        private String position = "";

        @Override
        public void configure(WorkerConfig config) {
            position = config.originalsStrings().getOrDefault("offset.storage.position", "");
        }

        @Override
        public Future<Map<ByteBuffer, ByteBuffer>> get(Collection<ByteBuffer> keys) {
            if (!position.isEmpty())
                keys.forEach(key -> data.putIfAbsent(key, ByteBuffer.wrap(position.getBytes(UTF_8))));
            return super.get(keys);
        }

        @Override
        public Set<Map<String, Object>> connectorPartitions(String connector) {
            return Set.of();
        }
    }
}
