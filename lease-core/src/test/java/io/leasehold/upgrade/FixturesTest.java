package io.leasehold.upgrade;

import java.nio.file.Path;
import java.util.List;

class FixturesTest extends FixturesContract {

    @Override
    List<String> stores() {
        return List.of("file", "h2");
    }

    @Override
    Storage storage(String store, Path directory) {
        return store.equals("file") ? new FileStorage(directory) : DatabaseStorage.h2();
    }
}
