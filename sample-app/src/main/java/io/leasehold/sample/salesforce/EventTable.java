package io.leasehold.sample.salesforce;

import io.leasehold.sample.salesforce.PubSubApi.Event;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;

/** The table {@code salesforce_events}, which may lack the column for JSON. Thread-safe. */
final class EventTable {
    private static final Logger LOG = LoggerFactory.getLogger(EventTable.class);

    /** Not in salesforce.sql: even if the column exists, PostgreSQL would lock the table, and require its owner. */
    private static final String ADD_COLUMN =
            "alter table salesforce_events add column if not exists payload_json varchar";

    private final JdbcTemplate jdbc;
    private final JdbcTemplate timed;

    EventTable(DataSource dataSource, Duration timeout) {
        jdbc = new JdbcTemplate(dataSource);
        timed = new JdbcTemplate(dataSource);
        timed.setQueryTimeout(Math.toIntExact(timeout.toSeconds()));
    }

    /** Adds the column if it is missing, and returns whether the table takes JSON. Call it outside a transaction. */
    boolean prepareForJson() {
        if (takesJson()) {
            return true;
        }
        String reason = "it can't be used";
        try {
            timed.execute(ADD_COLUMN);
        } catch (DataAccessException e) {
            reason = e.getMostSpecificCause().toString();
        }
        if (takesJson()) {
            return true;
        }
        LOG.warn(
                "Events are stored without JSON. As the table's owner, run \"{}\", and then restart this instance."
                        + " Adding the column failed: {}",
                ADD_COLUMN,
                reason);
        return false;
    }

    /** Inserts no row. A select would need a further privilege. */
    private boolean takesJson() {
        try {
            jdbc.execute("insert into salesforce_events (payload_json) select '' where 1 = 0");
            return true;
        } catch (BadSqlGrammarException noSuchColumn) {
            return false;
        }
    }

    void insert(Event event, @Nullable String json) {
        String into = "insert into salesforce_events (event_id, replay_id, schema_id, payload";
        String replayId = PubSubApi.base64(event.replayId());
        byte[] payload = event.payload().toByteArray();
        try {
            if (json == null) {
                jdbc.update(into + ") values (?, ?, ?, ?)", event.id(), replayId, event.schemaId(), payload);
            } else {
                jdbc.update(
                        into + ", payload_json) values (?, ?, ?, ?, ?)",
                        event.id(),
                        replayId,
                        event.schemaId(),
                        payload,
                        json);
            }
        } catch (DataIntegrityViolationException e) {
            // Without the cause, whose message can quote the row.
            throw new DataIntegrityViolationException("salesforce_events refuses the event with the replay id "
                    + replayId
                    + (e.getCause() instanceof SQLException sql ? ", with the SQL state " + sql.getSQLState() : ""));
        }
    }
}
