-- Migrates a lease table of format 1. If your table has another name, replace it below.
-- Stop all older instances first. A second run changes nothing.
alter table lease
    add column if not exists state varchar(40) not null default '',
    add column if not exists process varchar(600) not null default '',
    add column if not exists terms text not null default '';
