package io.leasehold.mutants;

import io.leasehold.QuietLog;
import io.leasehold.mutants.MutantSource.Edit;
import io.leasehold.simulation.ListingHunt;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The search finds a violation without either of the rules that complete a listing. */
@ExtendWith(QuietLog.class)
@Tag("search")
@Tag("full")
class ListingMutantsTest {
    private static final Edit NO_LOOKUP = new Edit("file/TermListing.java", "addOmittedTerms(reader, names);", "");
    private static final Edit NO_STAMP = new Edit("file/EpochDirectory.java", "listing.announceCleanUp(own);", "");

    @TempDir
    Path output;

    private void requireKilled(String name, Edit edit, String symptom) throws Exception {
        Counterexamples.requireKilled(name, List.of(edit), output, ListingHunt.class, symptom);
    }

    @Test
    void withoutWitnessesAReplacedLeaderCommits() throws Exception {
        requireKilled("A_LISTING_OMITS_A_REPLACED_TERM", NO_LOOKUP, "A_SEAL_FENCES");
    }

    @Test
    void withoutTheStampASnapshotLacksCommits() throws Exception {
        requireKilled("A_LISTING_OUTLASTS_A_CLEAN_UP", NO_STAMP, "a snapshot without");
    }
}
