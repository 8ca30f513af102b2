package io.leasehold.spring.autoconfigure.internal;

import io.leasehold.internal.Mount;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the operating system says about this process. The starter's tests replace it with a bean.
 *
 * @param mounts returns the mount that a directory is on or would be created on, or null if it is unknown
 */
public record Host(long pid, Function<Path, @Nullable Mount> mounts) {

    static Host ofThisProcess() {
        return new Host(ProcessHandle.current().pid(), Mount::of);
    }
}
