package io.leasehold.spring.internal.work;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.PartitionProblem.Kind;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProblemGroupTest {
    @Test
    void tenThousandProblemsMakeASmallGroupForEachKind() {
        List<ProblemGroup> groups = ProblemGroup.of(IntStream.range(0, 10_000)
                .mapToObj(number -> new PartitionProblem(
                        number, number == 9_999 ? Kind.END_FAILS : Kind.BEGIN_FAILS, number + "x".repeat(1_000)))
                .toList());

        assertThat(groups).extracting(ProblemGroup::kind).containsExactly("begin_fails", "end_fails");
        assertThat(groups).extracting(ProblemGroup::count).containsExactly(9_999, 1);
        assertThat(groups.get(0).partitions()).hasSize(50).startsWith(0, 1);
        assertThat(groups.get(0).descriptions()).hasSize(3).allMatch(text -> text.length() == 503);
        assertThat(groups.get(1).partitions()).containsExactly(9_999);
    }
}
