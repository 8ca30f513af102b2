package io.leasehold.spring.autoconfigure.internal.file;

import io.leasehold.internal.CheckWarnings;
import io.leasehold.internal.Hazard;
import io.leasehold.internal.Mount;
import io.leasehold.spring.autoconfigure.internal.Deployment;
import io.leasehold.store.LeaseConfigurationException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Refuses a lease's directory that other instances probably can't see, before it is created. Thread-safe. */
final class LeaseDirectoryCheck {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseDirectoryCheck.class);

    private final Deployment deployment;
    private final BooleanSupplier serviceExists;

    /** Leases are opened one by one, but their mount needs only one warning. */
    private final Set<Mount> reported = ConcurrentHashMap.newKeySet();

    /** @param serviceExists whether any of the application's leases has had a term in these directories */
    LeaseDirectoryCheck(Deployment deployment, BooleanSupplier serviceExists) {
        this.deployment = deployment;
        this.serviceExists = serviceExists;
    }

    void run(Path directory) {
        Mount mount = deployment.mountOf(directory);
        if (mount == null) {
            return;
        }
        Hazard hazard = deployment.hazardOf(directory).orElse(null);
        if (hazard != null) {
            deployment.requireOneLeader(hazard);
        }
        if (deployment.hasRivals()) {
            if (hazard != null && hazard.kind() == Hazard.Kind.UNKNOWN && !serviceExists.getAsBoolean()) {
                deployment.refuseIfDeployed(hazard, "");
            }
            if (deployment.spansHosts()) {
                requireVolume(directory, mount);
                requireSharedVolume(directory, mount);
            }
        }
        warn(directory);
    }

    /** Also for a state, because not every use of checkpoints can be detected. */
    void warn(Path directory) {
        Mount mount = deployment.mountOf(directory);
        Hazard hazard = deployment.hazardOf(directory).orElse(null);
        if (mount != null && hazard != null && isDoubtful(hazard) && reported.add(mount)) {
            boolean isPrivate = hazard.kind() == Hazard.Kind.PRIVATE;
            CheckWarnings.log(LOG, "{}{}", hazard.text(), isPrivate ? Deployment.SINGLE_HOST : "");
        }
    }

    private boolean isDoubtful(Hazard hazard) {
        return hazard.kind() == Hazard.Kind.UNKNOWN
                || hazard.kind() == Hazard.Kind.LOSES_AT_TAKEOVER
                || (hazard.kind() == Hazard.Kind.PRIVATE && deployment.spansHosts());
    }

    private void requireVolume(Path directory, Mount mount) {
        Path temporary = LeasePaths.real(Path.of(System.getProperty("java.io.tmpdir")));
        if (mount.isRoot() && !LeasePaths.real(directory).startsWith(temporary) && !serviceExists.getAsBoolean()) {
            throw new LeaseConfigurationException(
                    directory + " has no lease, and is on this host's root file system, where instances on other hosts"
                            + " couldn't see a new one.",
                    "Mount the volume." + Deployment.SINGLE_HOST);
        }
    }

    private void requireSharedVolume(Path directory, Mount mount) {
        String pod = deployment.laterPodOfStatefulSet().orElse(null);
        if (pod != null && mount.isDisk() && !serviceExists.getAsBoolean()) {
            throw new LeaseConfigurationException(
                    directory + " is on a local disk of the pod " + pod
                            + ", and lacks the lease of the StatefulSet's first"
                            + " pod. With a volume for each pod, each pod would lead.",
                    "Mount the first pod's volume in all pods, and let that pod start first. To use another store for a"
                            + " lease in use, follow lease-core/docs/recovery.md." + Deployment.SINGLE_HOST);
        }
    }
}
