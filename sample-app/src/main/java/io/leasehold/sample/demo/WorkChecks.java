package io.leasehold.sample.demo;

import io.leasehold.LeaseSettings;
import io.leasehold.sample.demo.Database.Leader;
import io.leasehold.sample.demo.work.RecordedJob;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;

/** Disturbs the leader's stream in act 2 and its job in act 4, and checks the rows that they write. Used by one thread. */
final class WorkChecks {
    /** Each replica offers the lease once, which makes up to three terms. The others allow for pauses of a busy machine. */
    private static final int MOST_TERMS = 6;

    private final Processes processes;
    private final Database database;
    private final Poller poller;
    private final Terminal terminal;
    private final LeaseSettings settings;

    WorkChecks(Processes processes, Database database, Poller poller, Terminal terminal, Duration ttl) {
        this.processes = processes;
        this.database = database;
        this.poller = poller;
        this.terminal = terminal;
        this.settings =
                LeaseSettings.builder("sample").holderPrefix("demo").ttl(ttl).build();
    }

    /** Creates the tables and the feed. The replicas need them when they start. */
    void prepare() throws SQLException {
        database.execute("runscript from 'classpath:/schema.sql'");
        database.execute("runscript from 'classpath:/demo-work.sql'");
        bringFeedUp();
    }

    /** Returns whether the job went on without the feed, and whether the stream then read each entry once. */
    boolean interruptFeed() throws Exception {
        Leader first = database.leader();
        database.execute("drop view feed");
        long lastAvailable = database.published();
        terminal.event("the feed is down");
        boolean passed = checkJobGoesOn(first);

        poller.await("an entry to be published", () -> database.published() > lastAvailable);
        long published = database.published();
        long unread = database.lost("entries", published);
        passed &= terminal.check(unread >= published - lastAvailable, "entries that wait for the feed: " + unread);

        bringFeedUp();
        terminal.event("the feed is back");
        poller.await("the stream to catch up", () -> database.count("from entries where number >= " + published) > 0);
        long lost = database.lost("entries", published);
        long twice = database.twice("entries");
        return terminal.check(
                        lost + twice == 0, "reading has resumed; entries lost: " + lost + ", stored twice: " + twice)
                && passed;
    }

    private void bringFeedUp() throws SQLException {
        database.execute("create view feed as select number from published");
    }

    /**
     * A stream uses up its attempts in a quarter of a ttl. If the job runs for two thirds of a ttl in one term, the
     * leader has kept its lease despite the failures.
     */
    private boolean checkJobGoesOn(Leader first) throws Exception {
        long needed = Math.max(2, settings.ttl().toMillis() * 2 / 3 / RecordedJob.DELAY_MS);
        String runs = "from job_runs where in_term and begun > " + database.number("select max(begun) from job_runs");
        String mostInATerm = "select max(runs) from (select count(*) runs " + runs + " group by epoch)";
        poller.await(
                "the job to run " + needed + " times in one term",
                () -> database.number(mostInATerm) >= needed || termsSince(first) > MOST_TERMS);
        long inATerm = database.number(mostInATerm);
        terminal.event(database.leader() + ": leads; terms since the feed went down: " + termsSince(first));
        return terminal.check(
                inATerm >= needed,
                "the job has run " + database.count(runs) + " times without the feed, " + inATerm
                        + " times in one term");
    }

    private long termsSince(Leader first) throws SQLException {
        return database.leader().epoch() - first.epoch() + 1;
    }

    /**
     * Shuts the leader down during a run. Lets the run end only when a lease without renewals would have a new leader.
     *
     * @return the leader that was shut down
     */
    Leader shutDownDuringALongRun() throws Exception {
        database.execute("insert into job_hold values (true)");
        poller.await("a long run of the job", () -> database.count("from job_runs where is_long") > 0);
        Leader leader = database.leader();
        terminal.event(leader + ": has begun a long run of the job");
        processes.stop(leader.replica());
        terminal.event(leader + ": is shut down (SIGTERM)");
        Duration expiry = settings.drainTimeout().plus(settings.ttl());
        Duration hold = expiry.plus(settings.renewInterval());
        poller.pause(hold);
        database.execute("delete from job_hold");
        terminal.event("the run may end after " + seconds(hold) + "; drain timeout and ttl are " + seconds(expiry));
        return leader;
    }

    /** Returns whether the long run finished once and within its term, before any run of the successor. */
    boolean checkLongRun(Leader old) throws Exception {
        String later = "from job_runs where epoch > " + old.epoch();
        poller.await("the successor to run the job", () -> database.count(later) > 0);
        long begun = database.count("from job_runs where is_long");
        long finished = database.count("from job_runs where is_long and in_term and epoch = " + old.epoch());
        boolean once = terminal.check(
                begun == 1 && finished == 1, "long runs begun: " + begun + ", finished in " + old + ": " + finished);

        long end = database.number("select max(finished) from job_runs where epoch = " + old.epoch() + " and is_long");
        long early = database.count(later + " and (" + end + " = 0 or begun < " + end + ")");
        return terminal.check(early == 0, "runs of the successor before that run's end: " + early) && once;
    }

    private static String seconds(Duration duration) {
        return String.format(Locale.ROOT, "%.1f s", duration.toMillis() / 1e3);
    }
}
