insert into lease (name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
insert into lease select * from lease where name = '' and name = '-'
insert into lease_state (lease_id, holder, epoch, sequence, entries, name) values (?, ?, ?, ?, ?, ?)
insert into lease_state select * from lease_state where name = '' and name = '-'
select '', exists (select 1 from information_schema.index_columns i where i.table_name = t.table_name and i.table_schema = t.table_schema and is_unique group by index_name having bool_or(upper(column_name) = 'NAME') and every(upper(column_name) <> 'EPOCH')), '' from information_schema.tables t where table_type = 'BASE TABLE' and storage_type <> 'TABLE LINK' and upper(table_name) = upper(?) and upper(table_schema) = upper(coalesce(nullif(?, ''), current_schema))
select 1 from INFORMATION_SCHEMA.SETTINGS s(n, v) where n = 'WRITE_DELAY' and v <> '0' and DATABASE_PATH() is not null
select concat_ws('/', database_path(), current_catalog || '.' || upper(coalesce(nullif(?2, ''), current_schema))) where cast(?1 as varchar) is not null
select concat_ws('/', database_path(), current_catalog || '.' || upper(table_schema)) from information_schema.tables where upper(table_name) = upper(?) and upper(table_schema) = upper(coalesce(nullif(?, ''), current_schema))
select epoch from lease_state where name = ? and epoch = ? and holder = ? for update
select epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms from lease where name = ''
select name from lease where name like ? escape '!'
select name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms from lease where name = ?
select name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms from lease where name in (?,?)
select name, lease_id, holder, epoch, sequence, entries from lease_state where name = ''
select name, lease_id, holder, epoch, sequence, entries from lease_state where name = ?
select name, lease_id, holder, epoch, sequence, entries from lease_state where name = ? for update
select session_id()
update lease set epoch = ?, sequence = ?, holder = ?, claim = ?, ttl = ?, expires_at = ?, released = ?, state = ?, process = ?, terms = ? where name = ? and epoch = ? and sequence = ? and holder = ? and claim = ? and ttl = ? and expires_at = ? and released = ? and state = ? and process = ?
update lease set sequence = sequence where name = '' and name = '-'
update lease_state set lease_id = ?, holder = ?, epoch = ?, sequence = ?, entries = ? where name = ? and epoch = ? and holder = ? and sequence = ?
update lease_state set lease_id = ?, holder = ?, epoch = ?, sequence = ?, entries = ? where name = ? and epoch = ? and holder = ? and sequence = ? and entries = ?
update lease_state set sequence = sequence where name = '' and name = '-'
