package io.leasehold.spring.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.StarterAutoConfigurations;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A program that follows the manual of the release runs on this build, with and without being compiled again. */
@ExtendWith(OutputCaptureExtension.class)
class ManualProgramTest {
    private static final Path PROGRAM = Path.of("src/proof/resources/manual-program");

    private final DataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcClient jdbc = JdbcClient.create(database);
    private final MockPubSub pubSub = new MockPubSub();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theProgramDoesItsWork(boolean recompiled, @TempDir Path classes, CapturedOutput log) throws Exception {
        jdbc.sql("create table journal (text varchar(100))").update();

        try (URLClassLoader program = compile(recompiled ? Build.current() : Build.release(), classes)) {
            application(program).run(context -> {
                assertThat(context).hasNotFailed();
                await().until(() -> pubSub.open().contains("orders"));
                assertThat(pubSub.deliver("orders", "{\"number\": 7, \"text\": \"tea\"}"))
                        .isEqualTo("ack");
                await().untilAsserted(() -> assertThat(journal()).contains("order 2", "event 1", "feed 0", "feed 1"));
            });
        }

        assertThat(journal())
                .containsExactlyInAnyOrder(
                        "acquired orders 1",
                        "message Order[number=7, text=tea]",
                        "order 1",
                        "order 2",
                        "event 1",
                        "feed 0",
                        "feed 1",
                        "lost orders 1");
        assertThat(log).doesNotContain("is unknown");
    }

    private List<String> journal() {
        return jdbc.sql("select text from journal")
                .query((row, number) -> row.getString(1))
                .list();
    }

    private ApplicationContextRunner application(ClassLoader program) throws IOException, ClassNotFoundException {
        return new ApplicationContextRunner()
                .withClassLoader(program)
                .withConfiguration(StarterAutoConfigurations.all())
                .withConfiguration(AutoConfigurations.of(
                        DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class))
                .withUserConfiguration(program.loadClass("example.Shop"))
                .withBean(DataSource.class, () -> database)
                .withBean(JdbcClient.class, () -> jdbc)
                .withBean(PubSubTemplate.class, () -> pubSub.template)
                .withPropertyValues(Files.readAllLines(PROGRAM.resolve("application.properties"))
                        .toArray(String[]::new));
    }

    private static URLClassLoader compile(Build against, Path output) throws IOException {
        String classPath =
                against.writeJar(output) + File.pathSeparator + String.join(File.pathSeparator, Build.libraries());
        String source = PROGRAM.resolve("Shop.java").toString();
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int exit = ToolProvider.getSystemJavaCompiler()
                .run(
                        null,
                        errors,
                        errors,
                        "-proc:none",
                        "-parameters",
                        "-cp",
                        classPath,
                        "-d",
                        output.toString(),
                        source);
        assertThat(exit).as(errors.toString(UTF_8)).isZero();
        return new URLClassLoader(new URL[] {output.toUri().toURL()}, ManualProgramTest.class.getClassLoader());
    }
}
