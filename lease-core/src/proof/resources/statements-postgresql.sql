insert into lease (name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
insert into lease select * from lease where name = '' and name = '-'
insert into lease_state (lease_id, holder, epoch, sequence, entries, name) values (?, ?, ?, ?, ?, ?)
insert into lease_state select * from lease_state where name = '' and name = '-'
savepoint leasehold_check; select (case when concat_ws('/', extract(epoch from pg_postmaster_start_time()), current_database(), to_regclass('lease_state')::oid) = E'identity' then '1' else 'Leasehold will check this connection separately' end)::int; release savepoint leasehold_check; select epoch from lease_state where name = ? and epoch = ? and holder = ? and set_config('idle_in_transaction_session_timeout', ?, true) is not null and pg_advisory_xact_lock_shared(hashtextextended(name, tableoid::bigint)) is not null and to_regclass('public.lease_state_name_epoch_key') is not null for key share
select c.oid, c.relkind <> 'r' or exists (select 1 from pg_index i where (i.indisunique or i.indisexclusion) and (i.indexprs is not null or array['name'] = array(select attname::text from pg_attribute where attrelid = i.indrelid and attname in ('name', 'epoch') and attnum = any (i.indkey[0:i.indnkeyatts - 1]))) and i.indrelid = c.oid), '' from pg_class c join pg_namespace n on n.oid = c.relnamespace where c.relname = lower(?)::name and coalesce(n.nspname = lower(nullif(?, '')), pg_table_is_visible(c.oid))
select concat_ws('/', extract(epoch from pg_postmaster_start_time()), current_database(), c.oid) from pg_class c join pg_namespace n on n.oid = c.relnamespace where c.relname = lower(?)::name and coalesce(n.nspname = lower(nullif(?, '')), pg_table_is_visible(c.oid))
select concat_ws('/', extract(epoch from pg_postmaster_start_time()), current_database(), c.oid) from pg_class c join pg_namespace n on n.oid = c.relnamespace where c.relname = lower(?)::name and coalesce(n.nspname = lower(nullif(?, '')), pg_table_is_visible(c.oid)) and has_schema_privilege(n.oid, 'usage') and has_table_privilege(c.oid, 'select') and has_table_privilege(c.oid, 'update')
select epoch from lease_state where name = ? and epoch = ? and holder = ? and set_config('idle_in_transaction_session_timeout', ?, true) is not null and pg_advisory_xact_lock_shared(hashtextextended(name, tableoid::bigint)) is not null and to_regclass('public.lease_state_name_epoch_key') is not null for key share
select epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms from lease where name = ''
select name from lease where name like ? escape '!'
select name, before, set_config(name, wanted, false) from (values ('synchronous_commit', 'off', 'on'), ('client_min_messages', 'error', 'warning')) as settings (name, before, wanted) where current_setting(name, true) = before
select name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms from lease where name = ?
select name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms, hashtextextended(concat_ws('|', epoch, holder, claim, ttl, released, process, terms), 0) as digest from lease where name in (?)
select name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms, hashtextextended(concat_ws('|', epoch, holder, claim, ttl, released, process, terms), 0) as digest from lease where name in (?,?)
select name, lease_id, holder, epoch, sequence, case when encode(sha256(convert_to(entries, 'UTF8')), 'hex') = ? then null else coalesce(entries, '') end as entries from lease_state where name = ?
select name, lease_id, holder, epoch, sequence, entries from lease_state where name = ''
select name, lease_id, holder, epoch, sequence, entries from lease_state where name = ?
select name, lease_id, holder, epoch, sequence, entries from lease_state where name = ? and set_config('idle_in_transaction_session_timeout', ?, true) is not null and pg_advisory_xact_lock(hashtextextended(name, tableoid::bigint)) is not null for no key update
select name, sequence, expires_at, state, hashtextextended(concat_ws('|', epoch, holder, claim, ttl, released, process, terms), 0) as digest from lease where name in (?,?)
select pg_advisory_xact_lock_shared(?)
select pg_backend_pid()
select pid, pg_terminate_backend(pid) from pg_locks where locktype = 'advisory' and objsubid = 1 and (classid::bigint << 32 | objid::bigint) = ?
select quote_literal(format('%I.%I', n.nspname, c.relname)) from pg_index i join pg_class c on c.oid = i.indexrelid join pg_namespace n on n.oid = c.relnamespace join pg_attribute a on a.attrelid = i.indrelid and a.attname = 'epoch' where i.indisunique and i.indisvalid and i.indpred is null and i.indexprs is null and i.indnatts = i.indnkeyatts and a.attnum = any (i.indkey) and i.indrelid = to_regclass('lease_state')
select version()
set synchronous_commit = off
show fsync
update lease set epoch = ?, sequence = ?, holder = ?, claim = ?, ttl = ?, expires_at = ?, released = ?, state = ?, process = ?, terms = ? where name = ? and epoch = ? and sequence = ? and holder = ? and claim = ? and ttl = ? and expires_at = ? and released = ? and state = ? and process = ?
update lease set sequence = sequence where name = '' and name = '-'
update lease_state set lease_id = ?, holder = ?, epoch = ?, sequence = ?, entries = ? where name = ? and epoch = ? and holder = ? and sequence = ? and entries = ? and pg_advisory_xact_lock(hashtextextended(name, tableoid::bigint)) is not null
update lease_state set lease_id = ?, holder = ?, epoch = ?, sequence = ?, entries = ? where name = ? and epoch = ? and holder = ? and sequence = ? and entries = ? and set_config('idle_in_transaction_session_timeout', ?, true) is not null and pg_advisory_xact_lock(hashtextextended(name, tableoid::bigint)) is not null
update lease_state set lease_id = ?, holder = ?, epoch = ?, sequence = ?, entries = ? where name = ? and epoch = ? and holder = ? and sequence = ? and pg_advisory_xact_lock(hashtextextended(name, tableoid::bigint)) is not null
update lease_state set sequence = sequence where name = '' and name = '-'
