package io.leasehold.mutants;

import io.leasehold.Hunt;
import io.leasehold.internal.election.Election;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/** The shipped code with one place in its source changed, compiled and loaded beside it. */
public final class MutantSource {
    private static final String PACKAGE = "io.leasehold.";
    private static final JavaCompiler COMPILER =
            Objects.requireNonNull(ToolProvider.getSystemJavaCompiler(), "the tests need a JDK, not only a JRE");

    /** Stays open, so that the jars of the class path are indexed once for all mutants. */
    private static final StandardJavaFileManager FILES = COMPILER.getStandardFileManager(null, null, null);

    static {
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        FILES.handleOption("-cp", List.of(classPath).iterator());
    }

    private MutantSource() {}

    /**
     * A place in a file of the package.
     *
     * @param shipped what is there exactly once, however it is broken into lines
     * @param changed what is put in its place
     */
    public record Edit(String file, String shipped, String changed) {
        private Path source() {
            String module = file.startsWith("spring/") ? "lease-spring-boot-starter" : "lease-core";
            return Path.of("..", module, "src", "main", "java", "io", "leasehold", file);
        }

        private Pattern place() {
            return Pattern.compile(
                    Arrays.stream(shipped.split(" +")).map(Pattern::quote).collect(Collectors.joining("\\s+")));
        }
    }

    /**
     * Compiles it.
     *
     * @param output where the classes go
     * @return a loader of the changed code and of the tests, and of nothing else
     */
    static URLClassLoader load(List<Edit> edits, Path output) throws IOException {
        return load(edits, output, MutantSource.class, Election.class);
    }

    /** The same for other modules, each named by one of its classes. */
    public static URLClassLoader load(List<Edit> edits, Path output, Class<?>... modules) throws IOException {
        Map<String, String> changed = new LinkedHashMap<>();
        for (Edit edit : edits) {
            String text = changed.get(edit.file);
            if (text == null) {
                text = Files.readString(edit.source());
            }
            Matcher place = edit.place().matcher(text);
            if (!place.find() || place.find()) {
                throw new IllegalArgumentException("This has to be in " + edit.file + " exactly once: " + edit.shipped);
            }
            changed.put(edit.file, edit.place().matcher(text).replaceFirst(Matcher.quoteReplacement(edit.changed)));
        }
        List<Path> sources = new ArrayList<>();
        for (Map.Entry<String, String> file : changed.entrySet()) {
            Path source = output.resolve("src").resolve(file.getKey()).normalize();
            Files.createDirectories(source.getParent());
            sources.add(Files.writeString(source, file.getValue()));
        }
        Path classes = Files.createDirectories(output.resolve("classes"));
        compile(sources, classes);
        return new ChangedFirst(
                Stream.concat(Stream.of(url(classes)), Stream.of(modules).map(MutantSource::codeOf))
                        .toArray(URL[]::new),
                MutantSource.class.getClassLoader());
    }

    private static synchronized void compile(List<Path> sources, Path classes) throws IOException {
        StringWriter messages = new StringWriter();
        FILES.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(classes));
        List<String> options = List.of("-proc:none", "-parameters", "-nowarn");
        if (!COMPILER.getTask(messages, FILES, null, options, null, FILES.getJavaFileObjectsFromPaths(sources))
                .call()) {
            throw new IllegalArgumentException(sources + " does not compile: " + messages);
        }
    }

    private static URL codeOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    private static URL url(Path path) {
        try {
            return path.toUri().toURL();
        } catch (MalformedURLException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Loads this project's classes itself, and all others as everybody does. */
    private static final class ChangedFirst extends URLClassLoader {
        ChangedFirst(URL[] code, ClassLoader parent) {
            super(code, parent);
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            synchronized (getClassLoadingLock(name)) {
                Class<?> loaded = findLoadedClass(name);
                if (loaded != null) {
                    return loaded;
                }
                return name.startsWith(PACKAGE)
                                && !name.equals(Hunt.class.getName())
                                && findResource(name.replace('.', '/') + ".class") != null
                        ? findClass(name)
                        : super.loadClass(name, resolve);
            }
        }
    }
}
