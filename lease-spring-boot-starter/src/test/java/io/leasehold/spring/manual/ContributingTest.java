package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Rules of CONTRIBUTING for the tests of all modules. */
@NullMarked
class ContributingTest {
    private static final Pattern DURING = Pattern.compile("\\)\\s*\\.during\\(");

    /** The benchmarks may use it, because they wait for a quiet period. */
    @Test
    void noTestUsesAwaitilitysDuringWhichStartsAgainAfterAViolation() {
        List<Page> sources = Stream.of("lease-core", "lease-spring-boot-starter", "sample-app")
                .flatMap(module -> Stream.of(Path.of(module, "src", "test"), Path.of(module, "src", "proof")))
                .flatMap(directory -> Manual.files(Manual.ROOT.resolve(directory), ".java"))
                .map(Page::read)
                .toList();

        assertThat(sources).isNotEmpty();
        assertThat(sources.stream()
                        .filter(source -> DURING.matcher(source.text()).find())
                        .map(Page::path))
                .isEmpty();
    }
}
