package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.file.FaultyFiles;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@NullMarked
class UnsafeShareCheckTest {
    @ParameterizedTest
    @ValueSource(strings = {"cifs //server/share", "fuse.glusterfs server:/volume"})
    void theCheckWarnsOnceAndSucceeds(String type, @TempDir Path share) {
        FaultyFiles files = FaultyFiles.real();
        files.mountAs(share, type);

        String output = CheckOutput.of(new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues("lease.name=orders")
                .withBean(LeaseStore.class, () -> files.leaseStore(share))
                .withBean(StateStore.class, () -> files.stateStore(share.resolve("state"))));

        assertThat(output)
                .containsOnlyOnce("warn  " + share)
                .contains("a takeover can lose checkpoints", "Use NFS or another store", "exit 0");
    }
}
