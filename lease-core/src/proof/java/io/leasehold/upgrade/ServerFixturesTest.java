package io.leasehold.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ServerFixturesTest extends FixturesContract {

    @Override
    List<String> stores() {
        return List.of("postgresql", "mariadb", "redis", "kubernetes", "mongodb", "s3");
    }

    @Override
    Storage storage(String store, Path directory) throws Exception {
        return Storages.create(store, directory);
    }

    static Stream<String> releasesWithMongo() {
        return Fixture.RELEASES.stream().filter(release -> Fixture.hasStore(release, "mongodb"));
    }

    @ParameterizedTest
    @MethodSource("releasesWithMongo")
    void aCheckpointThatIsStillInAFenceDocumentIsFound(String release) throws Exception {
        try (Storage storage = new MongoStorage();
                StoreClient client = new StoreClient(storage.address())) {
            Map<String, String> documents = Fixture.read(release, "mongodb");
            assertThat(documents.get("leasehold states/invoices")).doesNotContain("last");
            storage.load(documents);

            assertThat(client.open(MongoInvoices.NAME).state().snapshot()).isEqualTo(Fixture.ENTRIES);
            assertThat(new MongoInvoices(client, 2, "new").entries()).isEqualTo(Fixture.ENTRIES);
        }
    }

    @Test
    void theLastReleaseHasFixtures() {
        assertThat(Fixture.RELEASES).endsWith(Release.commit());
    }
}
