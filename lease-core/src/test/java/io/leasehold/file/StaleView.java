package io.leasehold.file;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One host's cache of listings and file contents. It shows an earlier moment, plus the host's own changes since then.
 * Those changes reach the disk at once.
 */
public final class StaleView {
    private final SimulatedDisk disk;
    private final Map<Path, Map<String, byte[]>> directories = new HashMap<>();
    private final Map<Path, List<String>> additions = new HashMap<>();

    /** A view in which nothing is stale. */
    public StaleView(SimulatedDisk disk) {
        this.disk = disk;
    }

    /** Freezes the view of a directory at its current contents. */
    public void keep(Path directory) throws IOException {
        Map<String, byte[]> files = new LinkedHashMap<>();
        for (String name : disk.list(directory)) {
            byte[] contents = disk.read(directory.resolve(name), Integer.MAX_VALUE);
            files.put(name, Objects.requireNonNull(contents));
        }
        directories.put(directory, files);
    }

    /** Empties the cache. */
    public void clear() {
        directories.clear();
    }

    /** Whether the directory is cached. */
    public boolean isStale(Path directory) {
        return directories.containsKey(directory);
    }

    OpenListing open(Path directory) throws IOException {
        Map<String, byte[]> files = directories.get(directory);
        return files == null ? disk.open(directory) : new OpenListing(files, additions(directory));
    }

    private List<String> additions(Path directory) {
        return additions.computeIfAbsent(directory, unused -> new ArrayList<>());
    }

    byte @Nullable [] read(Path file, int limit) {
        Map<String, byte[]> files = directories.get(parent(file));
        if (files == null) {
            return disk.read(file, limit);
        }
        byte[] contents = files.get(name(file));
        return contents == null || contents.length <= limit ? contents : Arrays.copyOf(contents, limit);
    }

    /** Refreshes a file that the host has tried to change. */
    void changed(Path file) {
        Map<String, byte[]> files = directories.get(parent(file));
        if (files == null) {
            return;
        }
        byte[] contents = disk.read(file, Integer.MAX_VALUE);
        if (contents == null) {
            files.remove(name(file));
        } else {
            files.put(name(file), contents);
            additions(parent(file)).add(name(file));
        }
    }

    private static Path parent(Path file) {
        return Objects.requireNonNull(file.getParent());
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }
}
