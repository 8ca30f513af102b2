package io.leasehold.sample.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The temporary directory of a run, which only its owner can access. It holds the logs and the temporary files of the
 * processes.
 *
 * @param path the directory
 */
record DemoDirectory(Path path) {

    /** Creates the directory. */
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

    /** Deletes the directory and its contents. */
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
