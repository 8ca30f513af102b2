-- Replay ids have no order and can repeat, so "number" keeps the order of arrival.
create table if not exists salesforce_events (
    number bigint generated always as identity primary key,
    event_id varchar not null,
    replay_id varchar not null,
    schema_id varchar not null,
    payload bytea not null,
    -- Null if the payload couldn't be decoded. Not jsonb, which refuses the character U+0000.
    payload_json varchar
);
