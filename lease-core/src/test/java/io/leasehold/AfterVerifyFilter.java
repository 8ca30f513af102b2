package io.leasehold;

import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * With {@code -Dleasehold.after-verify=true}, omits what {@code mvn verify} runs: the untagged tests in {@code src/test}. A tag
 * expression can't do that, because it would also omit the untagged tests in {@code src/proof}. The other modules get this filter
 * with the core's test jar.
 */
@NullMarked
public final class AfterVerifyFilter implements PostDiscoveryFilter {
    private final boolean enabled;

    public AfterVerifyFilter() {
        this(Boolean.getBoolean("leasehold.after-verify"));
    }

    AfterVerifyFilter(boolean enabled) {
        this.enabled = enabled;
    }

    @Override
    public FilterResult apply(TestDescriptor test) {
        boolean hasRun = enabled
                && test.getTags().isEmpty()
                && outermostClass(test).filter(AfterVerifyFilter::isInSrcTest).isPresent();
        return FilterResult.includedIf(!hasRun);
    }

    /** A class in {@code src/proof} can inherit its methods and nested classes from a contract in {@code src/test}. */
    private static Optional<Class<?>> outermostClass(TestDescriptor test) {
        return test.getParent()
                .flatMap(AfterVerifyFilter::outermostClass)
                .or(() -> test.getSource().orElse(null) instanceof ClassSource source
                        ? Optional.of(source.getJavaClass())
                        : Optional.empty());
    }

    /** Starts at the class file, because Maven also discovers tests in its own process, with another working directory. */
    private static boolean isInSrcTest(Class<?> type) {
        try {
            Path testClasses = Path.of(
                    type.getProtectionDomain().getCodeSource().getLocation().toURI());
            String source = type.getNestHost().getName().replace('.', '/') + ".java";
            return Files.exists(testClasses.resolve("../../src/test/java").resolve(source));
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }
}
