package io.leasehold.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ConnectException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class CausesTest {
    @Test
    void theChainRunsFromTheExceptionToItsRoot() {
        Throwable root = new ConnectException("refused");
        Throwable middle = new IllegalArgumentException(root);
        Throwable outer = new IllegalStateException(middle);

        assertThat(Causes.of(outer)).containsExactly(outer, middle, root);
        assertThat(Causes.root(outer)).isSameAs(root);
        assertThat(Causes.root(root)).isSameAs(root);
        assertThat(Causes.rootType(outer)).isEqualTo("java.net.ConnectException");
        assertThat(Causes.include(outer, IOException.class)).isTrue();
        assertThat(Causes.include(middle, IllegalStateException.class)).isFalse();
    }

    @Test
    void aCycleIsListedOnce() {
        Throwable first = new IOException("first");
        Throwable second = new IOException("second", first);
        first.initCause(second);

        assertThat(Causes.of(first)).containsExactly(first, second);
    }

    @Test
    void aChainWithoutEndIsCutOff() {
        assertThat(Causes.of(new Endless())).hasSize(100);
    }

    private static final class Endless extends Exception {
        private static final long serialVersionUID = 1L;

        @Override
        public synchronized Throwable getCause() {
            return new Endless();
        }
    }
}
