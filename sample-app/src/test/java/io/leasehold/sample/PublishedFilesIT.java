package io.leasehold.sample;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringBootVersion;
import org.w3c.dom.NodeList;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The library's jars and its metadata for Gradle. The test is here because the sample is built after them. */
class PublishedFilesIT {
    private static final String REQUIRED =
            "/project/dependencies/dependency[not(optional='true' or scope='test' or scope='provided')]/";

    private static List<String> inPom(String module, String path) throws Exception {
        var pom = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(Path.of("..", module, "pom.xml").toFile());
        var nodes = (NodeList) XPathFactory.newInstance().newXPath().evaluate(path, pom, XPathConstants.NODESET);
        return IntStream.range(0, nodes.getLength())
                .mapToObj(i -> nodes.item(i).getTextContent().strip())
                .toList();
    }

    private static JsonNode variants(String module) {
        return JsonMapper.shared()
                .readTree(Path.of("..", module, "target", "module.json"))
                .required("variants");
    }

    private static Stream<JsonNode> dependencies(JsonNode variant) {
        return variant.required("dependencies").valueStream();
    }

    /** An application's module descriptor refers to these names. */
    @ParameterizedTest
    @CsvSource({
        "lease-core, '', lease.core",
        "lease-core, -contracts, lease.core.contracts",
        "lease-spring-boot-starter, '', lease.spring.boot.starter"
    })
    void aJarHasItsModuleNameAndTheLicence(String module, String classifier, String name) throws Exception {
        String version = inPom(".", "/project/version").get(0);
        Path jar = Path.of("..", module, "target", module + "-" + version + classifier + ".jar");

        assertThat(ModuleFinder.of(jar).find(name)).isPresent();
        try (FileSystem files = FileSystems.newFileSystem(jar)) {
            assertThat(files.getPath("META-INF/LICENSE")).hasSameBinaryContentAs(Path.of("../LICENSE"));
        }
    }

    @ParameterizedTest
    @CsvSource({"lease-core, ''", "lease-core, -contracts", "lease-spring-boot-starter, ''"})
    void aJarNamesItsVersionAndItsCommit(String module, String classifier) throws Exception {
        String version = inPom(".", "/project/version").get(0);
        Path path = Path.of("..", module, "target", module + "-" + version + classifier + ".jar");

        try (JarFile jar = new JarFile(path.toFile())) {
            Attributes manifest = jar.getManifest().getMainAttributes();
            assertThat(manifest.getValue("Implementation-Version")).isEqualTo(version);
            assertThat(manifest.getValue("Git-Commit")).matches(expectedCommit());
        }
    }

    /** A pattern. An export has no .git, and a machine may have no git. */
    private static String expectedCommit() throws IOException {
        String any = "\\p{XDigit}{40}|unknown";
        Process git;
        try {
            git = new ProcessBuilder("git", "--git-dir=../.git", "rev-parse", "HEAD").start();
        } catch (IOException e) {
            return any;
        }
        String head = new String(git.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
        return git.onExit().join().exitValue() == 0 ? head + "(-dirty)?" : any;
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease-core", "lease-spring-boot-starter"})
    void gradleGetsTheDependenciesOfThePom(String module) throws Exception {
        List<String> groups = inPom(module, REQUIRED + "groupId");
        List<String> artifacts = inPom(module, REQUIRED + "artifactId");

        assertThat(inPom(module, "/project/comment()")).contains("do_not_remove: published-with-gradle-metadata");
        assertThat(variants(module)).hasSize(2).allSatisfy(variant -> {
            // Gradle gets Jackson's annotations directly, because through databind they would be a minimum.
            List<JsonNode> direct = dependencies(variant)
                    .filter(dependency ->
                            !dependency.required("module").asString().equals("jackson-annotations"))
                    .toList();
            assertThat(direct).map(each -> each.required("group").asString()).isEqualTo(groups);
            assertThat(direct).map(each -> each.required("module").asString()).isEqualTo(artifacts);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease-core", "lease-spring-boot-starter"})
    void gradleOnlyPrefersTheVersionsThatMavenResolves(String module) throws Exception {
        assumeTrue(
                inPom(".", "/project/properties/spring-boot.version").contains(SpringBootVersion.getVersion()),
                "The command line has chosen another Spring Boot");
        List<String> jars = List.of(System.getProperty("java.class.path").split(File.pathSeparator, -1));

        assertThat(variants(module).valueStream().flatMap(PublishedFilesIT::dependencies))
                .filteredOn(
                        dependency -> !dependency.required("group").asString().equals("io.leasehold"))
                .isNotEmpty()
                .allSatisfy(dependency -> {
                    JsonNode version = dependency.required("version");
                    assertThat(version.propertyNames()).containsExactly("prefers");
                    String jar = dependency.required("module").asString() + "-"
                            + version.required("prefers").asString() + ".jar";
                    assertThat(jars).as(jar).anyMatch(path -> path.endsWith(File.separator + jar));
                });
    }
}
