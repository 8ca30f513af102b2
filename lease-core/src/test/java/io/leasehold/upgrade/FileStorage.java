package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;

import io.leasehold.file.FaultyFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A directory with a subdirectory for each lease. */
public record FileStorage(Path root) implements Storage {

    @Override
    public String address() {
        return root.toString();
    }

    @Override
    public Map<String, String> dump() throws IOException {
        Map<String, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                contents.put(root.relativize(file).toString().replace(File.separatorChar, '/'), Files.readString(file));
            }
        }
        return contents;
    }

    /** Updates the recorded inodes. Otherwise the directory would count as a copy, not as one that is upgraded in place. */
    @Override
    public void load(Map<String, String> contents) throws IOException {
        for (Map.Entry<String, String> entry : contents.entrySet()) {
            Path file = root.resolve(entry.getKey());
            long inode = FaultyFiles.real().identity(Files.createDirectories(requireNonNull(file.getParent())));
            Files.writeString(file, entry.getValue().replaceFirst("\"directory\":-?\\d+", "\"directory\":" + inode));
        }
    }
}
