package io.leasehold.spring.compatibility;

import io.leasehold.LeaderLease;
import io.leasehold.Release;
import io.leasehold.spring.LeaderOnly;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.function.ThrowingFunction;

/** The classes and resources of both modules, by their paths in the jars. */
record Build(Map<String, byte[]> files) {
    static Build release() throws IOException {
        return read(List.of(Release.coreJar(), Release.starterJar()));
    }

    static Build current() throws IOException {
        return read(currentLocations());
    }

    private static List<Path> currentLocations() {
        return Stream.of(LeaderLease.class, LeaderOnly.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .map(url -> Path.of(URI.create(url.toString())))
                .toList();
    }

    /** The class path of the tests without the two modules. */
    static List<String> libraries() {
        List<Path> own = currentLocations();
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> entry.endsWith(".jar") && !own.contains(Path.of(entry)))
                .toList();
    }

    private static Build read(List<Path> locations) throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        for (Path location : locations) {
            try (FileSystem jar = Files.isDirectory(location) ? null : FileSystems.newFileSystem(location)) {
                Path root = jar == null ? location : jar.getPath("/");
                try (Stream<Path> all = Files.walk(root)) {
                    for (Path file : all.filter(Files::isRegularFile).toList()) {
                        files.put(root.relativize(file).toString(), Files.readAllBytes(file));
                    }
                }
            }
        }
        return new Build(files);
    }

    /** Adds {@link OrderApplication}, which then links against this build. */
    Build withApplication() throws IOException {
        Map<String, byte[]> all = new TreeMap<>(files);
        for (Class<?> type : OrderApplication.class.getNestMembers()) {
            String file = type.getName().replace('.', '/') + ".class";
            all.put(file, new ClassPathResource(file, type.getClassLoader()).getContentAsByteArray());
        }
        return new Build(all);
    }

    /** Calls a function with a class loader for this build, which is also the thread's. */
    <T> T call(Path directory, ThrowingFunction<ClassLoader, T> function) throws Exception {
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader = newClassLoader(directory)) {
            Thread.currentThread().setContextClassLoader(loader);
            return function.applyWithException(loader);
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    Path writeJar(Path directory) throws IOException {
        Path jar = Files.createTempFile(directory, "leasehold", ".jar");
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            for (Map.Entry<String, byte[]> file : files.entrySet()) {
                out.putNextEntry(new ZipEntry(file.getKey()));
                out.write(file.getValue());
            }
        }
        return jar;
    }

    /** Loads Leasehold from this build only, and shares the libraries with the tests. */
    private URLClassLoader newClassLoader(Path directory) throws IOException {
        ClassLoader libraries = new ClassLoader(Build.class.getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.startsWith("io.leasehold.")) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }

            @Override
            public @Nullable URL getResource(String name) {
                return name.startsWith("io/leasehold/") ? null : super.getResource(name);
            }
        };
        return new URLClassLoader(new URL[] {writeJar(directory).toUri().toURL()}, libraries);
    }
}
