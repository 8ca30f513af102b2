package io.leasehold.sample.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The temporary directory of a run, which only its owner can enter: logs, and what the processes
 * themselves regard as the temporary directory.
 *
 * @param path the directory
 */
record DemoDirectory(Path path) {

    /** Makes it. */
    static DemoDirectory create() throws IOException {
        Path path = Files.createTempDirectory(
                "leasehold-demo-", PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        DemoDirectory directory = new DemoDirectory(path);
        Files.createDirectory(directory.temporary());
        return directory;
    }

    Path temporary() {
        return path.resolve("tmp");
    }

    Path lease() {
        return path.resolve("lease");
    }

    Path log(String process) {
        return path.resolve(process + ".log");
    }

    Path readyFile(String process) {
        return path.resolve(process + ".ready");
    }

    /** Deletes it and everything in it. */
    void delete() throws IOException {
        List<Path> deepestFirst;
        try (Stream<Path> all = Files.walk(path)) {
            deepestFirst = all.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path each : deepestFirst) {
            Files.deleteIfExists(each);
        }
    }
}
