package io.leasehold.spring.manual;

import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** The Markdown files of the repository. Paths are relative to the starter's module, where its tests run. */
public final class Manual {
    static final Path ROOT = Path.of("..");

    /** These contain the files of other projects, or build output. */
    private static final Set<String> SKIPPED = Set.of("target", ".git", ".idea", ".vscode", ".releases", ".servers");

    private Manual() {}

    /** A page in the starter's {@code docs}. */
    public static Page page(String name) {
        return Page.read(Path.of("docs", name));
    }

    static Page readme() {
        return Page.read(ROOT.resolve("README.md"));
    }

    static List<Page> pages() {
        return files(ROOT, ".md").map(Page::read).toList();
    }

    static Stream<Path> files(Path directory, String suffix) {
        return Arrays.stream(Objects.requireNonNull(directory.toFile().listFiles()))
                .filter(file -> !SKIPPED.contains(file.getName()))
                .sorted()
                .flatMap(file -> file.isDirectory()
                        ? files(file.toPath(), suffix)
                        : Stream.of(file)
                                .filter(each -> each.getName().endsWith(suffix))
                                .map(File::toPath));
    }
}
