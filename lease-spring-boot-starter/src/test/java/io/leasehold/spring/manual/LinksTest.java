package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LinksTest {
    private static final Pattern PAGE_IN_SOURCE = Pattern.compile("lease-[a-z-]+/docs/[a-z0-9-]+\\.md(#[a-z0-9-]+)?");
    private static final Path PROTOCOL = Manual.ROOT.resolve("lease-core/docs/protocol.md");

    @Test
    void everyRelativeLinkHasATarget() {
        List<Page> pages = Manual.pages();

        assertThat(pages.stream().map(Page::path))
                .contains(Manual.readme().path(), Manual.ROOT.resolve(".github/CONTRIBUTING.md"));
        assertThat(pages.stream().flatMap(page -> brokenLinks(page).map(link -> page.path() + ": " + link)))
                .isEmpty();
    }

    @Test
    void everyPageThatAMessageNamesExists() {
        List<String> named = Manual.files(Manual.ROOT, ".java")
                .flatMap(source ->
                        PAGE_IN_SOURCE.matcher(Page.read(source).text()).results())
                .map(MatchResult::group)
                .toList();

        assertThat(named).isNotEmpty().allMatch(link -> hasTarget(Manual.readme(), link));
    }

    /** Messages and copied alert rules name these headings, so they stay even if the text moves to another page. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "lease-core/docs/jdbc.md#a-pools-schema",
                "lease-core/docs/jdbc.md#r2dbc",
                "lease-core/docs/recovery.md#data-of-the-previews",
                "lease-spring-boot-starter/docs/checkpoints.md#changing-a-record",
                "lease-spring-boot-starter/docs/deployments.md#changing-the-configuration",
                "lease-spring-boot-starter/docs/jobs.md#instances-that-never-lead",
                "lease-spring-boot-starter/docs/operations.md#checking-the-stores",
                "lease-spring-boot-starter/docs/operations.md#pausing-work",
                "lease-spring-boot-starter/docs/operations.md#replacing-a-leader-that-hangs",
                "lease-spring-boot-starter/docs/operations.md#running-a-job",
                "lease-spring-boot-starter/docs/operations.md#setting-a-checkpoint",
                "lease-spring-boot-starter/docs/operations.md#skipping-a-bad-event",
                "lease-spring-boot-starter/docs/operations.md#stepping-down",
                "lease-spring-boot-starter/docs/partitions.md#when-a-partition-fails",
                "lease-spring-boot-starter/docs/pubsub.md#splitting",
                "lease-spring-boot-starter/docs/troubleshooting.md#both-instances-work",
                "lease-spring-boot-starter/docs/troubleshooting.md#nobody-leads",
                "lease-spring-boot-starter/docs/troubleshooting.md#the-lease-keeps-changing-hands"
            })
    void aHeadingThatAMessageNamesStaysOnItsPage(String link) {
        assertThat(hasTarget(Manual.readme(), link)).isTrue();
    }

    @Test
    void theLibraryNamesEachPageWithItsDirectory() {
        assertThat(Stream.of("lease-core", "lease-spring-boot-starter")
                        .flatMap(module -> Manual.files(Manual.ROOT.resolve(module + "/src/main"), ".java"))
                        .flatMap(source -> Page.read(source).text().lines())
                        .filter(line -> line.contains(".md")))
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).containsPattern(PAGE_IN_SOURCE));
    }

    @Test
    void theIndexListsEveryPageOfTheManual() {
        Page index = Page.read(Manual.ROOT.resolve("lease-spring-boot-starter/docs/README.md"));

        assertThat(targets(Manual.readme())).contains(index.path());
        assertThat(manual().map(Page::path).filter(path -> !path.equals(index.path())))
                .isNotEmpty()
                .isSubsetOf(targets(index));
    }

    @Test
    void theProtocolIsOnlyOnTheMaintainersPath() {
        assertThat(targets(Page.read(Manual.ROOT.resolve(".github/CONTRIBUTING.md"))))
                .contains(PROTOCOL);
        assertThat(Stream.concat(Stream.of(Manual.readme()), manual())
                        .filter(page -> targets(page).contains(PROTOCOL))
                        .map(Page::path))
                .isEmpty();
    }

    @Test
    void aMissingFileOrAnchorIsReported(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("other.md"), """
                # From `a1`: Java API
                ## Limits
                ## Limits
                ```yaml
                # comment
                ```
                """);
        Path page = Files.writeString(directory.resolve("page.md"), """
                # Title
                [good](other.md) [good](#title) [good](other.md#from-a1-java-api) [good](other.md#limits-1)
                [not checked](https://example.org/missing.md) `[no link](code.md)`
                [bad](missing.md) [bad](#missing) [bad](other.md#limits-2) [bad](other.md#comment)
                [![bad](missing.png)](other.md#title) <img src="missing.svg">

                [reference]: gone.md
                """);

        assertThat(brokenLinks(Page.read(page)))
                .containsExactlyInAnyOrder(
                        "missing.md",
                        "#missing",
                        "other.md#limits-2",
                        "other.md#comment",
                        "missing.png",
                        "other.md#title",
                        "missing.svg",
                        "gone.md");
    }

    private static Stream<Page> manual() {
        return Manual.pages().stream()
                .filter(page -> page.path().resolveSibling(".").normalize().endsWith("docs"))
                .filter(page -> !page.path().equals(PROTOCOL));
    }

    private static List<Path> targets(Page page) {
        return page.relativeLinks()
                .map(link -> page.path().resolveSibling(link.split("#", 2)[0]).normalize())
                .toList();
    }

    private static Stream<String> brokenLinks(Page page) {
        return page.relativeLinks().filter(link -> !hasTarget(page, link));
    }

    private static boolean hasTarget(Page page, String link) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? page.path() : page.path().resolveSibling(parts[0]);
        return parts.length == 1
                ? Files.exists(target)
                : Files.isRegularFile(target) && Page.read(target).anchors().contains(parts[1]);
    }
}
