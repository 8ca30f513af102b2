package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.engine.Filter;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

@NullMarked
class AfterVerifyFilterTest {
    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "io.leasehold.LeaderLeaseTest, untagged",
        "io.leasehold.ArchitectureTest, of another engine",
        "io.leasehold.jdbc.H2MemoryContractsTest, with inherited nested classes",
        "io.leasehold.file.OtherUserTest, with a tag on the class",
        "io.leasehold.internal.partition.TransferTest, with a tag on one method"
    })
    void aTestInSrcTestRunsEitherInVerifyOrAfterIt(String type, String description) {
        List<String> inVerify = discover(type, TagFilter.includeTags("none()"));

        assertThat(discover(type, new AfterVerifyFilter(false)))
                .as(description)
                .isNotEmpty()
                .containsAll(inVerify)
                .filteredOn(test -> !inVerify.contains(test))
                .containsExactlyInAnyOrderElementsOf(discover(type, new AfterVerifyFilter(true)));
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "io.leasehold.AfterVerifyFilterTest, untagged",
        "io.leasehold.upgrade.ServerFixturesTest, untagged and inherited from src/test",
        "io.leasehold.jdbc.PostgresContractsTest, tagged"
    })
    void everyTestInSrcProofRunsAfterVerify(String type, String description) {
        assertThat(discover(type, new AfterVerifyFilter(true)))
                .as(description)
                .isNotEmpty()
                .containsExactlyInAnyOrderElementsOf(discover(type, new AfterVerifyFilter(false)));
    }

    private static List<String> discover(String type, Filter<?> filter) {
        LauncherConfig withoutOtherFilters = LauncherConfig.builder()
                .enablePostDiscoveryFilterAutoRegistration(false)
                .build();
        TestPlan plan = LauncherFactory.create(withoutOtherFilters)
                .discover(LauncherDiscoveryRequestBuilder.request()
                        .selectors(selectClass(type))
                        .filters(filter)
                        .build());
        return plan.getRoots().stream()
                .flatMap(engine -> plan.getDescendants(engine).stream())
                .filter(test -> !(test.getSource().orElse(null) instanceof ClassSource))
                .map(TestIdentifier::getUniqueId)
                .toList();
    }
}
