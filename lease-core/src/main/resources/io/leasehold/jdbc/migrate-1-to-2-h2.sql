-- Migrates a lease table of format 1. If your table has another name, replace it below.
-- Stop all older instances first. A second run changes nothing.
-- H2 copies a table to add a column, and loses concurrent writes. Exclusive mode pauses the other sessions.
-- It needs admin rights. Without them, stop all instances and run only the alter statements.
set exclusive 1;
alter table lease add column if not exists state varchar(40) default '' not null;
alter table lease add column if not exists process varchar(600) default '' not null;
alter table lease add column if not exists terms character large object default '' not null;
set exclusive 0;
