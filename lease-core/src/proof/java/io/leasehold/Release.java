package io.leasehold;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The earlier releases, whose jars {@code .ci/build-releases} builds from the git history. */
public enum Release {
    FORMAT_1("29346d7"),
    FORMAT_2("a731130"),

    /** The first with partition records, job records, streams, MongoDB and S3. It writes format 2. */
    RECORDS("fef286d"),
    /** The first that keeps renewing while its work finishes. It writes format 2. */
    PLANNED_STOPS("faf50a3"),
    /** The first with typed checkpoints and the Pub/Sub container. It writes format 2. */
    TYPED_CHECKPOINTS("5424208"),
    /** The first with pauses and requested runs. It writes format 2. */
    PAUSES("e2324a7"),
    /** The first that refuses a change of configuration that would split a lease. It writes format 2. */
    CHANGE_CHECKS("0ef3d90"),
    /** The first with batches of Pub/Sub messages. It writes format 2. */
    BATCHES("f6ee733"),
    /** The first whose hand-over waits for a listener that has called a running job. It writes format 2. */
    WAITING_CALLS("5dc533f"),
    /** The first in which a copied lease waits for its state. It writes format 2. */
    CHECKED_COPIES("60e9fae"),
    /** The first whose term files have witnesses. It writes format 2. */
    WITNESSES("e514ea3"),
    /** The first that warns of an SMB share. It writes format 2. */
    SMB_WARNING("f5cc67f"),
    /** The first whose term files have anchors. It writes format 2. */
    ANCHORS("dad51db"),
    /** The current release. */
    CURRENT("f135868");

    private final String commit;

    Release(String commit) {
        this.commit = commit;
    }

    public static Release latest() {
        return values()[values().length - 1];
    }

    public String commit() {
        return commit;
    }

    /** This release and all later ones. */
    public Stream<Release> andLater() {
        return Stream.of(values()).filter(release -> release.compareTo(this) >= 0);
    }

    /** The releases from this one on whose jars this run tests. In the gate, that is only the latest. */
    public Stream<Release> andLaterInThisRun() {
        return Requirements.allVersions() ? andLater() : Stream.of(latest());
    }

    public Path coreJar() {
        return jar("lease-core.jar");
    }

    public Path starterJar() {
        return jar("lease-spring-boot-starter.jar");
    }

    private Path jar(String name) {
        // Otherwise the gate would pass only where an earlier run has left the jar.
        if (this != latest() && !Requirements.allVersions()) {
            throw new IllegalStateException("A test that needs the release " + commit + " must have the tag full");
        }
        Path jar = Path.of("..", ".releases", commit, name).toAbsolutePath().normalize();
        Requirements.require(Files.isRegularFile(jar), jar + " is missing; run .ci/build-releases");
        return jar;
    }
}
