-- Without a unique key, so that an entry that is stored twice is seen.
create table entries (number bigint not null);
-- One sequence orders the beginnings and the ends of the runs of all instances.
create sequence job_steps;
create table job_runs (
    begun bigint primary key,
    epoch bigint not null,
    is_long boolean not null,
    finished bigint,
    in_term boolean
);
create table job_hold (held boolean not null);
