package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A commit identifies a release. A new user doesn't know these commits, so only pages on upgrades use them. */
class CommitHashesTest {
    private static final Pattern HASH = Pattern.compile("\\b(?=\\d*[a-f])(?=[a-f]*\\d)[0-9a-f]{7,40}\\b");
    private static final Pattern COMMENT_OR_COLOR = Pattern.compile("^\\s*(/\\*|\\*|//).*|#\\p{XDigit}{8}\\b");
    private static final Pattern LINK_TARGET_OR_HOLDER_ID = Pattern.compile("]\\([^)]*\\)|-\\d+-\\p{XDigit}{12}\\b");

    @Test
    void onlyStoredBytesContainACommitHash() {
        Stream<String> lines = Stream.of("lease-core", "lease-spring-boot-starter", "sample-app")
                .flatMap(module -> Manual.files(Manual.ROOT.resolve(Path.of(module, "src", "main")), ""))
                .flatMap(file -> Page.read(file).text().lines());

        assertThat(lines.filter(CommitHashesTest::hasHash))
                .singleElement()
                .asString()
                .contains("String SEAL_TEXT");
    }

    @Test
    void onlyTheUpgradePageAndTheChangelogShowACommitHash() {
        assertThat(Manual.pages().stream()
                        .filter(page -> showsHash(page.text()))
                        .map(Page::path))
                .isNotEmpty()
                .isSubsetOf(
                        Manual.ROOT.resolve(".github/CHANGELOG.md"),
                        Manual.ROOT.resolve("lease-core/docs/upgrading.md"));
    }

    private static boolean showsHash(String markdown) {
        return HASH.matcher(LINK_TARGET_OR_HOLDER_ID.matcher(markdown).replaceAll(" "))
                .find();
    }

    private static boolean hasHash(String line) {
        return HASH.matcher(COMMENT_OR_COLOR.matcher(line).replaceAll("")).find();
    }
}
