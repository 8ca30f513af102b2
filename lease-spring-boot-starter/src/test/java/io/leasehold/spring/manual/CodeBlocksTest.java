package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.file.FileStores;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.manual.Page.Block;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.util.StringUtils;

/** Checks every code block of the manual. Only shell commands, output and diagrams aren't checked here. */
@ExtendWith(OutputCaptureExtension.class)
class CodeBlocksTest {
    private static final String UNKNOWN_KEY = "is unknown and has no effect";
    private static final Set<String> IAM_POLICY = Set.of("Version", "Statement");
    private static final Pattern IMPORT = Pattern.compile("(?m)^import .*;$");
    private static final Pattern NOT_CODE = Pattern.compile("\"[^\"\\n]*\"|//.*");
    private static final List<Page> TEST_SOURCES = Manual.files(Manual.ROOT, ".java")
            .filter(path -> path.toUri().getPath().matches(".*/src/(test|proof)/java/.*"))
            .map(Page::read)
            .toList();
    private static final Map<String, String> WITHOUT_WHITESPACE = new HashMap<>();

    @TempDir
    Path directory;

    @Test
    void everyBlockHasAKnownLanguage() {
        assertThat(Manual.pages().stream().flatMap(Page::blocks))
                .allSatisfy(block -> assertThat(block.language())
                        .isIn("java", "yaml", "sql", "json", "xml", "groovy", "shell", "text", "mermaid"));
    }

    static Stream<Block> javaBlocks() {
        return blocks("java");
    }

    @ParameterizedTest
    @MethodSource("javaBlocks")
    void aJavaBlockIsCodeThatATestUses(Block block) {
        assertThat(isTested(block.code(), TEST_SOURCES))
                .as("The block is in a source file in src/test or src/proof, and a test uses that class")
                .isTrue();
    }

    @ParameterizedTest
    @MethodSource("javaBlocks")
    void aJavaBlockImportsTheTypesThatItUses(Block block) {
        assertThat(sourcesOf(block.code(), TEST_SOURCES).map(source -> missingImports(block.code(), source)))
                .contains(List.of());
    }

    @Test
    void aMissingImportIsReported() {
        Page source = new Page(Path.of("Example.java"), "import a.B;\nimport a.C;\nimport a.D;\nB b; C c; D d;");

        assertThat(missingImports("import a.B;\nB b; C c; // D", source)).containsExactly("import a.C;");
    }

    @Test
    void aJavaBlockOfTheReadmeHasAllImportsOfItsSource() {
        assertThat(Manual.readme().blocks().filter(block -> block.language().equals("java")))
                .isNotEmpty()
                .allSatisfy(block -> assertThat(
                                sourcesOf(block.code(), TEST_SOURCES).map(source -> imports(source.text())))
                        .contains(imports(block.code())));
    }

    @Test
    void aJavaBlockThatDiffersOrThatNoTestUsesIsReported() {
        Page example = new Page(Path.of("Example.java"), "import a.B;\nclass Example {\n    int one = 1;\n}");
        Page test = new Page(Path.of("ExampleTest.java"), "class ExampleTest { Example example; }");

        assertThat(isTested("import a.B;\nint one = 1;", List.of(example, test)))
                .isTrue();
        assertThat(isTested("import a.B;\nint one = 2;", List.of(example, test)))
                .isFalse();
        assertThat(isTested("import a.C;\nint one = 1;", List.of(example, test)))
                .isFalse();
        assertThat(isTested("import a.B;\nint one = 1;", List.of(example))).isFalse();
    }

    /** {@code PubSubRecipesTest} checks the block for the prefetch limit with Google's client. */
    static Stream<Block> configurations() {
        String prefetch = Manual.page("pubsub.md").code("yaml", "flow-control");
        return blocks("yaml")
                .filter(block -> !isManifest(block)
                        && !isForTheEmulator(block)
                        && !block.code().equals(prefetch));
    }

    static Stream<Block> emulatorSettings() {
        return blocks("yaml").filter(CodeBlocksTest::isForTheEmulator);
    }

    private static boolean isForTheEmulator(Block block) {
        return block.code().contains("emulator-host:");
    }

    @ParameterizedTest
    @MethodSource("emulatorSettings")
    void theSampleIsTestedWithTheSettingsForTheEmulator(Block block) {
        var quickstart = Applications.properties(
                Page.read(Manual.ROOT.resolve("sample-app/quickstart/src/main/resources/application.yml"))
                        .text());
        var properties = (EnumerablePropertySource<?>) Applications.properties(block.code());

        assertThat(properties.getPropertyNames())
                .allSatisfy(key -> assertThat(quickstart.getProperty(key)).isEqualTo(properties.getProperty(key)));
    }

    @ParameterizedTest
    @MethodSource("configurations")
    void aConfigurationStartsAnApplication(Block block, CapturedOutput output) {
        start(block.code());

        assertThat(output).doesNotContain(UNKNOWN_KEY);
    }

    @Test
    void anUnknownKeyIsReported(CapturedOutput output) {
        start("lease:\n  tll: 20s");

        assertThat(output).contains(UNKNOWN_KEY);
    }

    static Stream<Block> manifests() {
        return blocks("yaml").filter(CodeBlocksTest::isManifest);
    }

    /** Fabric8's model keeps fields that it doesn't know as additional properties. */
    @ParameterizedTest
    @MethodSource("manifests")
    void aKubernetesManifestHasOnlyKnownFields(Block block) {
        HasMetadata resource = new KubernetesSerialization().unmarshal(block.code());

        assertThat(resource.getClass().getSimpleName()).isEqualTo(resource.getKind());
        assertThat(resource.toString()).contains("additionalProperties={}").doesNotContainPattern("Properties=\\{[^}]");
    }

    static Stream<Block> tables() {
        return blocks("sql");
    }

    @ParameterizedTest
    @MethodSource("tables")
    void aTableHasAKeyAndCanBeCreated(Block block) {
        assertThat(block.code()).startsWith("create table").contains("primary key");
        Applications.withDatabase(block.code())
                .withPropertyValues("lease.enabled=false")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aDependencyHasTheCoordinatesOfAModule() {
        String parent = Page.read(Manual.ROOT.resolve("pom.xml")).text();

        assertThat(blocks("xml")).isNotEmpty().allSatisfy(block -> {
            assertThat(element(block.code(), "groupId")).isEqualTo(element(parent, "groupId"));
            assertThat(element(block.code(), "version")).isEqualTo(element(parent, "version"));
            assertThat(parent).contains("<module>" + element(block.code(), "artifactId") + "</module>");
        });
    }

    @Test
    void theRecordsHaveTheFieldsThatTheFileStoreWrites() {
        Path state = directory.resolve("state");
        try (LeaderLease lease = new LeaderLease(
                LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build(),
                FileStores.lease(directory, "orders", FileStores.Options.DEFAULTS),
                FileStores.state(state, "orders", FileStores.Options.DEFAULTS))) {
            lease.start();
            Awaitility.await().until(lease::isHeld);
        }
        Set<String> stateFields = fields(Page.read(state.resolve("term-1.json")).text());
        stateFields.remove("seeded");

        assertThat(blocks("json").map(block -> fields(block.code())).filter(fields -> !fields.equals(IAM_POLICY)))
                .containsExactly(
                        fields(Page.read(directory.resolve("term-1.json")).text()), stateFields);
    }

    private static Stream<Block> blocks(String language) {
        return Manual.pages().stream()
                .flatMap(Page::blocks)
                .filter(block -> block.language().equals(language));
    }

    private static boolean isManifest(Block block) {
        return block.code().startsWith("apiVersion:");
    }

    private static boolean isTested(String block, List<Page> sources) {
        return sourcesOf(block, sources).anyMatch(source -> isUsedByATest(source, sources, new HashSet<>()));
    }

    /** The sources that contain the block. Ignores whitespace, and imports that the block omits. */
    private static Stream<Page> sourcesOf(String block, List<Page> sources) {
        String code = StringUtils.trimAllWhitespace(IMPORT.matcher(block).replaceAll(""));
        return sources.stream()
                .filter(source -> WITHOUT_WHITESPACE
                        .computeIfAbsent(source.text(), StringUtils::trimAllWhitespace)
                        .contains(code))
                .filter(source -> imports(source.text()).containsAll(imports(block)));
    }

    private static List<String> imports(String code) {
        return IMPORT.matcher(code).results().map(MatchResult::group).toList();
    }

    /** The source's imports of the names in a block that the block lacks. */
    private static List<String> missingImports(String block, Page source) {
        List<String> words = List.of(NOT_CODE.matcher(block).replaceAll("").split("\\W+"));
        return imports(source.text()).stream()
                .filter(line -> words.contains(line.substring(line.lastIndexOf('.') + 1, line.length() - 1)))
                .filter(line -> !block.contains(line))
                .toList();
    }

    /** Whether the class is a test, or a test refers to it directly or through other classes. */
    private static boolean isUsedByATest(Page source, List<Page> sources, Set<Path> visited) {
        String name = source.path().toFile().getName().replace(".java", "");
        Pattern reference = Pattern.compile("\\b" + name + "\\b");
        return name.endsWith("Test")
                || (visited.add(source.path())
                        && sources.stream()
                                .filter(other -> other.text().contains(name)
                                        && reference.matcher(other.text()).find())
                                .anyMatch(other -> isUsedByATest(other, sources, visited)));
    }

    /** Replaces the directory with a temporary one, and defines a bean for each listener that the configuration names. */
    private void start(String block) {
        String yaml = block.replace("/mnt/shared", directory.toString());
        ApplicationContextRunner runner = Applications.configured(
                Applications.configured(Applications.with("jdbc"), yaml), "lease.file.path: " + directory);
        var properties = (EnumerablePropertySource<?>) Applications.properties(yaml);
        for (String key : properties.getPropertyNames()) {
            assertThat(key).matches("(lease|management)\\..*");
            if (key.endsWith(".listeners")) {
                for (String id : StringUtils.tokenizeToStringArray(String.valueOf(properties.getProperty(key)), ",")) {
                    runner = runner.withBean(id, FeedClient.class, FeedClient::new);
                }
            }
        }
        runner.run(context -> assertThat(Stream.concat(
                        context.getBeanProvider(LeaderLease.class).stream(),
                        context.getBeanProvider(Partitions.class).stream()))
                .isNotEmpty());
    }

    private static String element(String xml, String name) {
        return Pattern.compile("<" + name + ">(.*?)<")
                .matcher(xml)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private static Set<String> fields(String json) {
        return new HashSet<>(JsonParserFactory.getJsonParser().parseMap(json).keySet());
    }
}
