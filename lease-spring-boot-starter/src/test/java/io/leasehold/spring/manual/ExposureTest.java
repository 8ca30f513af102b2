package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** A list of exposed endpoints replaces the user's own, so pasting one must not end the scraping or the probes. */
@NullMarked
class ExposureTest {
    private static final Pattern EXPOSURE = Pattern.compile("exposure[.:]\\s*include[:=].*");

    @Test
    void eachExampleKeepsHealthAndPrometheus() {
        List<String> examples = Manual.files(Manual.ROOT, ".md")
                .flatMap(file -> EXPOSURE.matcher(Page.read(file).text()).results())
                .map(MatchResult::group)
                .toList();

        assertThat(examples)
                .hasSizeGreaterThanOrEqualTo(3)
                .allSatisfy(example -> assertThat(example).contains("health", "prometheus"));
    }
}
