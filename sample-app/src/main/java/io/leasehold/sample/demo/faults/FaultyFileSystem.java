package io.leasehold.sample.demo.faults;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A view of the default file system whose paths use a {@link FaultyProvider}. */
final class FaultyFileSystem extends FileSystem {
    private final FileSystem real = FileSystems.getDefault();
    private final FaultyProvider provider = new FaultyProvider();

    /** Delegates to a real path, and keeps derived paths in this file system. */
    private record PathHandler(FaultyFileSystem files, Path path) implements InvocationHandler {
        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
            if (method.getName().equals("getFileSystem")) {
                return files;
            }
            Object[] unwrapped = args == null
                    ? new Object[0]
                    : Arrays.stream(args)
                            .map(arg -> arg instanceof Path other ? unwrap(other) : arg)
                            .toArray();
            try {
                Object result = method.invoke(path, unwrapped);
                return result instanceof Path derived ? files.wrap(derived) : result;
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        }
    }

    private Path wrap(Path path) {
        return (Path) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Path.class}, new PathHandler(this, path));
    }

    static Path unwrap(Path path) {
        return path instanceof Proxy && Proxy.getInvocationHandler(path) instanceof PathHandler handler
                ? handler.path()
                : path;
    }

    @Override
    public FaultyProvider provider() {
        return provider;
    }

    @Override
    public Path getPath(String first, String... more) {
        return wrap(real.getPath(first, more));
    }

    @Override
    public void close() throws IOException {
        real.close();
    }

    @Override
    public boolean isOpen() {
        return real.isOpen();
    }

    @Override
    public boolean isReadOnly() {
        return real.isReadOnly();
    }

    @Override
    public String getSeparator() {
        return real.getSeparator();
    }

    @Override
    public Iterable<Path> getRootDirectories() {
        return real.getRootDirectories();
    }

    @Override
    public Iterable<FileStore> getFileStores() {
        return real.getFileStores();
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
        return real.supportedFileAttributeViews();
    }

    @Override
    public PathMatcher getPathMatcher(String pattern) {
        return real.getPathMatcher(pattern);
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
        return real.getUserPrincipalLookupService();
    }

    @Override
    public WatchService newWatchService() throws IOException {
        return real.newWatchService();
    }
}
