-- Migrates the lease table of release 29346d7. If your table has another name, replace it below.
-- The defaults let instances of that release keep running. A second run fails and changes nothing.
alter table lease
    add column state varchar(40) not null default '',
    add column process varchar(600) not null default '',
    add column terms text not null default ('');
