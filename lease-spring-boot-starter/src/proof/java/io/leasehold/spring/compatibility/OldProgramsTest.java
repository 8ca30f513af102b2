package io.leasehold.spring.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import io.leasehold.kubernetes.MockApiServer;
import io.leasehold.redis.RedisServer;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.test.util.ReflectionTestUtils;

/** Programs that were compiled against release 29346d7 run on this build, and their sources still compile. */
@Tag("full")
class OldProgramsTest {
    @TempDir
    static Path classes;

    @TempDir
    Path directory;

    private static final RedisServer REDIS = new RedisServer();
    private static URLClassLoader programs;

    @BeforeAll
    static void compileAgainstTheRelease() throws Exception {
        programs = compile(Build.of(Release.FORMAT_1), classes);
        REDIS.start();
    }

    @AfterAll
    static void stop() throws Exception {
        REDIS.close();
        if (programs != null) {
            programs.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "database", "invalidSetting", "fencedCommit", "ownLeaderState"})
    void withoutSpring(String method) throws Exception {
        run(programs, "PlainProgram", method);
    }

    @Test
    void files() throws Exception {
        run(programs, "PlainProgram", "files", directory);
    }

    @Test
    void redis() throws Exception {
        run(programs, "PlainProgram", "redis", REDIS.port());
    }

    @Test
    void kubernetes() throws Exception {
        try (MockApiServer server = new MockApiServer()) {
            run(programs, "PlainProgram", "kubernetes", server.client());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"observationConvention", "unsuitableListener"})
    void withSpring(String method) throws Exception {
        run(programs, "SpringProgram", method);
    }

    @ParameterizedTest
    @ValueSource(strings = {"redisChannel", "redisStream"})
    void redisContainers(String method) throws Exception {
        run(programs, "SpringProgram", method, REDIS.port());
    }

    @Test
    void statusAccessorsWorkAfterRecompiling() throws Exception {
        try (URLClassLoader recompiled = compile(Build.current(), directory)) {
            run(recompiled, "SpringProgram", "status");
        }
    }

    private static URLClassLoader compile(Build against, Path output) throws IOException {
        String classPath =
                against.writeJar(output) + File.pathSeparator + String.join(File.pathSeparator, Build.libraries());
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int exit = ToolProvider.getSystemJavaCompiler()
                .run(
                        null,
                        errors,
                        errors,
                        "-proc:none",
                        "-cp",
                        classPath,
                        "-d",
                        output.toString(),
                        source("PlainProgram"),
                        source("SpringProgram"));
        assertThat(exit).as(errors.toString(StandardCharsets.UTF_8)).isZero();
        return new URLClassLoader(new URL[] {output.toUri().toURL()}, OldProgramsTest.class.getClassLoader());
    }

    private static String source(String program) throws IOException {
        return new ClassPathResource("29346d7/" + program + ".java").getFile().getPath();
    }

    /** The programs contain the assertions. */
    private static void run(ClassLoader loader, String program, String method, Object... arguments)
            throws ClassNotFoundException {
        ReflectionTestUtils.invokeMethod(loader.loadClass("example." + program), method, arguments);
    }
}
