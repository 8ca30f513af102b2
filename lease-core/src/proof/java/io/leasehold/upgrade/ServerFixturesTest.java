package io.leasehold.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServerFixturesTest extends FixturesContract {

    @Override
    List<String> stores() {
        return List.of("postgresql", "mariadb", "redis", "kubernetes");
    }

    @Override
    Storage storage(String store, Path directory) throws Exception {
        return Storages.create(store, directory);
    }

    @Test
    void everyReleaseHasFixtures() {
        assertThat(Release.values()).extracting(Release::commit).isEqualTo(Fixture.RELEASES);
    }
}
