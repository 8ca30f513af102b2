-- Migrates the lease table of the first release (format 1). If your table has another name, replace it below.
-- The defaults let instances of that release keep running. A second run changes nothing.
alter table lease
    add column if not exists state varchar(40) not null default '',
    add column if not exists process varchar(600) not null default '',
    add column if not exists terms text not null default '';
