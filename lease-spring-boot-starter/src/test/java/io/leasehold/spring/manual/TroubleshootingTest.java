package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Readers search their logs and meters for what troubleshooting.md quotes, so the quotations have to be exact. */
class TroubleshootingTest {
    /** Code in a link is a reference, not a quotation. */
    private static final Pattern LINK_OR_REMEDY = Pattern.compile("(?m)\\[[^]]*]|\\|[^|\\n]*\\|$");

    private static final Pattern CODE_SPAN = Pattern.compile("`([^`]+)`");
    private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");
    private static final Pattern STRING = Pattern.compile("\"(?:[^\"\\\\\\n]|\\\\.)*+\"");
    private static final Set<String> STRINGS = Stream.of("lease-core", "lease-spring-boot-starter")
            .flatMap(module -> Manual.files(Manual.ROOT.resolve(Path.of(module, "src", "main")), ".java"))
            .map(file -> CONCATENATION.matcher(Page.read(file).text()).replaceAll(""))
            .flatMap(source -> STRING.matcher(source).results())
            .map(MatchResult::group)
            .collect(Collectors.toSet());

    @Test
    void everyQuotedMessageAndMeterIsInTheMainSources() {
        List<String> quotations = quotations(Manual.page("troubleshooting.md").text());

        assertThat(quotations).contains("leads with epoch", "lease.renew.unverified");
        assertThat(missing(quotations)).isEmpty();
    }

    @Test
    void aWrongMessageOrMeterIsReported() {
        String row = "| `leads with epoch`, `leads in epoch`, `lease.role`, `lease.rol` | Set `a.property` |";

        assertThat(missing(quotations(row))).containsExactly("leads in epoch", "lease.rol");
    }

    private static List<String> quotations(String markdown) {
        return CODE_SPAN
                .matcher(LINK_OR_REMEDY.matcher(markdown).replaceAll(""))
                .results()
                .map(span -> span.group(1))
                .toList();
    }

    private static Stream<String> missing(List<String> quotations) {
        return quotations.stream().filter(text -> text.startsWith("lease.") ? !isMeter(text) : !isMessage(text));
    }

    /** The code assembles some names. {@code MonitoringFilesTest} compares these tables with the registered meters. */
    private static boolean isMeter(String name) {
        return Stream.of("## Metrics", "## Jobs", "## Streams")
                .anyMatch(heading -> Manual.page("monitoring.md").table(heading).containsKey(name));
    }

    private static boolean isMessage(String text) {
        return STRINGS.stream().anyMatch(string -> string.contains(text));
    }
}
