/*M! set statement innodb_snapshot_isolation = 0 for */ select epoch from lease_state where name = ? and epoch = ? and holder = ? lock in share mode
/*M! set statement innodb_snapshot_isolation = 0 for */ select name, lease_id, holder, epoch, sequence, entries from lease_state where name = ? for update
/*M! set statement innodb_snapshot_isolation = 0 for */ update lease_state set lease_id = ?, holder = ?, epoch = ?, sequence = ?, entries = ? where name = ? and epoch = ? and holder = ? and sequence = ? and sha2(convert(entries using utf8mb4), 256) = ?
if ? = 1 then select 1; select 2; end if
if sha2(convert(concat_ws('/', @@server_id, @@hostname, @@port, @@datadir, if(@@lower_case_table_names, lower(database()), database())) using utf8mb4), 256) = 'identity' then set @lease_idle_write_transaction_timeout = cast(coalesce(@lease_idle_write_transaction_timeout, @@idle_write_transaction_timeout) as signed), idle_write_transaction_timeout = 3600, @lease_idle_readonly_transaction_timeout = cast(coalesce(@lease_idle_readonly_transaction_timeout, @@idle_readonly_transaction_timeout) as signed), idle_readonly_transaction_timeout = 3600; set statement innodb_snapshot_isolation = 0 for select epoch from lease_state where name = ? and epoch = ? and holder = ? lock in share mode; select row_count(); else signal sqlstate '45LH1'; end if
if true then do get_lock(concat('leasehold-', key, '-', connection_id()), 0); savepoint leasehold; show session status where variable_name in ('Handler_rollback', 'Com_truncate', 'Com_create_table', 'Com_alter_table', 'Com_rename_table', 'Com_drop_table', 'Com_create_index', 'Com_drop_index', 'Com_create_view', 'Com_drop_view', 'Com_analyze', 'Com_optimize', 'Com_lock_tables', 'Com_begin', 'Com_commit'); end if
insert into lease (name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
insert into lease select * from lease where name = '' and name = '-'
insert into lease_state (lease_id, holder, epoch, sequence, entries, name) values (?, ?, ?, ?, ?, ?)
insert into lease_state select * from lease_state where name = '' and name = '-'
select @@global.innodb_flush_log_at_trx_commit
select @@max_allowed_packet
select concat_ws('/', @@server_id, @@hostname, @@port, @@datadir, if(@@lower_case_table_names, lower(in_schema), in_schema)) from (select ? as of_table, coalesce(nullif(?, ''), database()) as in_schema) as given
select concat_ws('/', @@server_id, @@hostname, @@port, @@datadir, if(@@lower_case_table_names, lower(table_schema), table_schema)) from information_schema.columns where table_name = ? and table_schema = coalesce(nullif(?, ''), database()) and column_name = 'entries' and privileges like '%select%update%'
select epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms from lease where name = ''
select get_lock(concat('leasehold-', ?, '-', connection_id()), 0)
select id from information_schema.processlist where id <> connection_id() and is_used_lock(concat('leasehold-', ?, '-', id)) = id
select name from lease where name like ? escape '!'
select name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms from lease where name = ?
select name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms, left(sha2(concat_ws('|', epoch, holder, claim, ttl, released, process, terms), 256), 16) as digest from lease where name in (?)
select name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms, left(sha2(concat_ws('|', epoch, holder, claim, ttl, released, process, terms), 256), 16) as digest from lease where name in (?,?)
select name, lease_id, holder, epoch, sequence, case when sha2(convert(entries using utf8mb4), 256) = ? then null else coalesce(entries, '') end as entries from lease_state where name = ?
select name, lease_id, holder, epoch, sequence, entries from lease_state where name = ''
select name, lease_id, holder, epoch, sequence, entries from lease_state where name = ?
select name, sequence, expires_at, state, left(sha2(concat_ws('|', epoch, holder, claim, ttl, released, process, terms), 256), 16) as digest from lease where name in (?,?)
select unix_timestamp(create_time), exists (select 1 from information_schema.statistics where table_name = ? and table_schema = coalesce(nullif(?, ''), database()) and non_unique = 0 group by index_name having sum(coalesce(column_name, 'name') = 'name') > 0 and sum(column_name <=> 'epoch') = 0), concat_ws('/', @@server_id, @@hostname, @@port) from information_schema.tables where table_name = ? and table_schema = coalesce(nullif(?, ''), database()) and table_type <> 'VIEW'
select version()
set @lease_idle_write_transaction_timeout = cast(coalesce(@lease_idle_write_transaction_timeout, @@idle_write_transaction_timeout) as signed), idle_write_transaction_timeout = 30, @lease_idle_readonly_transaction_timeout = cast(coalesce(@lease_idle_readonly_transaction_timeout, @@idle_readonly_transaction_timeout) as signed), idle_readonly_transaction_timeout = 30
set @lease_idle_write_transaction_timeout = cast(coalesce(@lease_idle_write_transaction_timeout, @@idle_write_transaction_timeout) as signed), idle_write_transaction_timeout = 3600, @lease_idle_readonly_transaction_timeout = cast(coalesce(@lease_idle_readonly_transaction_timeout, @@idle_readonly_transaction_timeout) as signed), idle_readonly_transaction_timeout = 3600
set idle_write_transaction_timeout = cast(coalesce(@lease_idle_write_transaction_timeout, @@idle_write_transaction_timeout) as signed), @lease_idle_write_transaction_timeout = null, idle_readonly_transaction_timeout = cast(coalesce(@lease_idle_readonly_transaction_timeout, @@idle_readonly_transaction_timeout) as signed), @lease_idle_readonly_transaction_timeout = null
set idle_write_transaction_timeout = cast(coalesce(@lease_idle_write_transaction_timeout, @@idle_write_transaction_timeout) as signed), @lease_idle_write_transaction_timeout = null, idle_readonly_transaction_timeout = cast(coalesce(@lease_idle_readonly_transaction_timeout, @@idle_readonly_transaction_timeout) as signed), @lease_idle_readonly_transaction_timeout = null, @lease_untagged = release_lock(concat('leasehold-', ?, '-', connection_id()))
show variables like 'innodb_snapshot_isolation'
update lease set epoch = ?, sequence = ?, holder = ?, claim = ?, ttl = ?, expires_at = ?, released = ?, state = ?, process = ?, terms = ? where name = ? and epoch = ? and sequence = ? and holder = ? and claim = ? and ttl = ? and expires_at = ? and released = ? and state = ? and process = ?
update lease set sequence = sequence where name = '' and name = '-'
update lease_state set lease_id = ?, holder = ?, epoch = ?, sequence = ?, entries = ? where name = ? and epoch = ? and holder = ? and sequence = ?
update lease_state set lease_id = ?, holder = ?, epoch = ?, sequence = ?, entries = ? where name = ? and epoch = ? and holder = ? and sequence = ? and sha2(convert(entries using utf8mb4), 256) = ?
update lease_state set sequence = sequence where name = '' and name = '-'
