package io.leasehold.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseSpec;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.file.LogCapture;
import io.leasehold.internal.election.Contender;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The first instance finds a Lease without a record, and no state. */
@NullMarked
@Tag("slow")
class LeaseFromManifestTest extends MockApiServerFixture {
    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"{}", "leaseDurationSeconds: 15", "holderIdentity: placeholder"})
    void aLeaseThatWasNeverClaimedIsNotReportedAsDamaged(@Nullable String spec) {
        create(spec);

        assertThat(errorsOfATakeoverAfterTheTtl()).isEmpty();
    }

    @Test
    void aLeaseWithADamagedAnnotationIsReported() {
        create("{}");
        api.garble(name, "{");

        assertThat(errorsOfATakeoverAfterTheTtl()).singleElement().asString().contains("is damaged");
    }

    @Test
    void aLeaseWithTheRemainsOfATermIsReported() {
        create("holderIdentity: earlier\nleaseTransitions: 1");

        assertThat(errorsOfATakeoverAfterTheTtl()).singleElement().asString().contains("is damaged");
    }

    private void create(@Nullable String spec) {
        LeaseBuilder lease = new LeaseBuilder().withNewMetadata().withName(name).endMetadata();
        if (spec != null) {
            lease.withSpec(api.client().getKubernetesSerialization().unmarshal(spec, LeaseSpec.class));
        }
        api.client().resource(lease.build()).create();
    }

    private List<String> errorsOfATakeoverAfterTheTtl() {
        LeaseSettings settings = LeaseSettings.builder(name).build();
        Contender first = new Contender("first", settings, api.lease(name), api.state(name), new ManualClock());
        try (LogCapture log = new LogCapture("io.leasehold.internal.election.Claimant")) {
            first.pass(settings.ttl().minusSeconds(1));
            assertThat(first.calls).isEmpty();
            first.pass(Duration.ofSeconds(1));
            assertThat(first.isHeld()).isTrue();
            return log.messages(Level.ERROR);
        }
    }
}
