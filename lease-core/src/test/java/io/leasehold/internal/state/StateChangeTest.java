package io.leasehold.internal.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StateChangeTest {
    @Test
    void aChangeAcceptsExactlyTheTextsThatHaveAUtf8Form() {
        List<String> texts = new ArrayList<>(List.of(""));
        for (int i = 0; texts.get(i).length() < 4; i++) {
            for (char c : new char[] {'a', Character.MIN_HIGH_SURROGATE, Character.MAX_LOW_SURROGATE}) {
                texts.add(texts.get(i) + c);
            }
        }

        for (String text : texts) {
            boolean valid = StandardCharsets.UTF_8.newEncoder().canEncode(text);
            assertThat(accepts(Map.of("key", text))).isEqualTo(valid);
            assertThat(accepts(Map.of(text, "value"))).isEqualTo(valid);
        }
    }

    private static boolean accepts(Map<String, String> entries) {
        return catchThrowable(() -> new StateChange(entries, Set.of())) == null;
    }
}
