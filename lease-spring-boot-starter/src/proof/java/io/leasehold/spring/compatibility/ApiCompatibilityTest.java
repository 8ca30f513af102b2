package io.leasehold.spring.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiHasAccessModifier;
import japicmp.model.JApiMethod;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javassist.CtClass;
import javassist.NotFoundException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.StringUtils;

/** The public and protected API outside {@code internal} packages stays binary and source compatible. */
class ApiCompatibilityTest {
    @TempDir
    Path directory;

    static Stream<Release> releases() {
        return Release.FORMAT_2.andLaterInThisRun();
    }

    @ParameterizedTest
    @MethodSource("releases")
    void theApiOfAReleaseIsIntact(Release release) throws Exception {
        assertThat(incompatibilities(release, Build.current())).isEmpty();
    }

    @Test
    @Tag("full")
    void theApiOfTheFirstReleaseIsIntactExceptForTheListedChanges() throws Exception {
        List<String> listed = new ClassPathResource("29346d7/incompatible.txt")
                .getContentAsString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();

        assertThat(incompatibilities(Release.FORMAT_1, Build.current())).containsExactlyInAnyOrderElementsOf(listed);
    }

    @Test
    @Tag("full")
    void aRemovalIsDetectedInBothModulesButNotInInternalPackages() throws Exception {
        Build broken = Build.current().renaming("isForeignChange", "LeadershipLost", "postponeRecords", "BoundedCall");

        assertThat(incompatibilities(Release.RECORDS, broken))
                .containsExactly(
                        "partition.Partitions#postponeRecords() METHOD_REMOVED",
                        "spring.LeadershipLost CLASS_REMOVED",
                        "state.StateFenceException#isForeignChange() METHOD_REMOVED");
    }

    private Set<String> incompatibilities(Release release, Build build) throws IOException, NotFoundException {
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        Path before = Build.of(release).writeJar(directory);
        Path after = build.writeJar(directory);
        options.setOldClassPath(List.of(before.toString()));
        options.setNewClassPath(List.of(after.toString()));
        options.setNoAnnotations(true);
        Set<String> found = new TreeSet<>();
        for (JApiClass type : new JarArchiveComparator(options)
                .compare(
                        new JApiCmpArchive(before.toFile(), release.commit()),
                        new JApiCmpArchive(after.toFile(), "current"))) {
            if (type.getOldClass().isPresent() && isApi(type.getOldClass().get())) {
                collect(type, found);
            }
        }
        return found;
    }

    private static boolean isApi(CtClass type) throws NotFoundException {
        CtClass outer = type.getDeclaringClass();
        return !type.getName().contains(".internal.")
                && (type.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
                && (outer == null || isApi(outer));
    }

    private static void collect(JApiClass type, Set<String> found) throws NotFoundException {
        String name = type.getFullyQualifiedName().substring("io.leasehold.".length());
        if (type.getNewClass().isEmpty() || !isApi(type.getNewClass().get())) {
            found.add(name + " CLASS_REMOVED");
            return;
        }
        report(name, type, found);
        report(name, type.getSuperclass(), found);
        type.getInterfaces().forEach(implemented -> report(name, implemented, found));
        type.getFields().forEach(field -> report(name + "#" + field.getName(), field, found));
        Stream.<JApiBehavior>concat(
                        type.getConstructors().stream().filter(ApiCompatibilityTest::wasVisible),
                        type.getMethods().stream().filter(method -> !isNewElementWithDefault(method)))
                .forEach(member -> {
                    report(name + "#" + signature(member), member, found);
                    member.getParameters()
                            .forEach(parameter -> report(name + "#" + signature(member), parameter, found));
                });
        type.getMethods().forEach(method -> report(name + "#" + signature(method), method.getReturnType(), found));
    }

    /** The tool takes it for an abstract method, but existing uses of the annotation get the default. */
    private static boolean isNewElementWithDefault(JApiMethod method) {
        return method.getOldMethod().isEmpty()
                && method.getNewMethod()
                        .filter(added -> added.getAttribute("AnnotationDefault") != null)
                        .isPresent();
    }

    private static boolean wasVisible(JApiHasAccessModifier member) {
        return member.getAccessModifier()
                .getOldModifier()
                .filter(access -> access == AccessModifier.PUBLIC || access == AccessModifier.PROTECTED)
                .isPresent();
    }

    private static String signature(JApiBehavior member) {
        return member.getParameters().stream()
                .map(parameter -> StringUtils.unqualify(parameter.getType()))
                .collect(Collectors.joining(",", StringUtils.unqualify(member.getName()) + "(", ")"));
    }

    private static void report(String name, JApiCompatibility element, Set<String> found) {
        for (JApiCompatibilityChange change : element.getCompatibilityChanges()) {
            // Existing implementations keep overriding a method that gets a default.
            if (change.getType() != JApiCompatibilityChangeType.METHOD_ABSTRACT_NOW_DEFAULT
                    && (!change.isBinaryCompatible() || !change.isSourceCompatible())) {
                found.add(name + " " + change.getType());
            }
        }
    }
}
