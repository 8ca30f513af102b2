package io.leasehold;

import java.nio.file.Files;
import java.nio.file.Path;

/** The last release, whose jars {@code .ci/build-releases} builds from the git history. */
public final class Release {
    private Release() {}

    public static String commit() {
        return "f41ae515";
    }

    public static Path coreJar() {
        return jar("lease-core.jar");
    }

    public static Path starterJar() {
        return jar("lease-spring-boot-starter.jar");
    }

    private static Path jar(String name) {
        Path jar = Path.of("..", ".releases", commit(), name).toAbsolutePath().normalize();
        Requirements.require(Files.isRegularFile(jar), jar + " is missing; run .ci/build-releases");
        return jar;
    }
}
