-- Migrates a lease table of format 1. If your table has another name, replace it below.
-- Stop all older instances first. A second run fails and changes nothing.
alter table lease
    add column state varchar(40) not null default '',
    add column process varchar(600) not null default '',
    add column terms text not null default ('');
