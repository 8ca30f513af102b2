package io.leasehold.spring.endpoint;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Set;
import org.junit.jupiter.api.Test;

class RequestRulesTest {
    private static final String JSON = "application/json";

    private final RequestRules rules = new RequestRules(Set.of(), new Selectors("name"), false, 2, 100, "Post less");

    @Test
    void manyShortEntriesAreTooLargeToo() throws RefusedRequestException {
        byte[] two = "{\"a\":\"\",\"b\":\"\"}".getBytes(UTF_8);
        assertThat(rules.check(two, JSON)).isEqualTo(two);

        assertThatThrownBy(() -> rules.check("{\"a\":\"\",\"b\":\"\",\"c\":\"\"}".getBytes(UTF_8), JSON))
                .hasMessageContaining("more than 2 entries");
    }

    @Test
    void aBodyMayHaveAnotherEncoding() throws RefusedRequestException {
        String json = "{\"name\":\"\u00e4\"}";
        String escaped = "{\"_name\":\"\\u00E4\"}";

        assertThat(rules.check(json.getBytes(ISO_8859_1), JSON + ";charset=ISO-8859-1"))
                .asString(ISO_8859_1)
                .isEqualToIgnoringCase(escaped);
        assertThat(rules.check(json.getBytes(UTF_16), JSON)).asString(UTF_8).isEqualToIgnoringCase(escaped);
        assertThatThrownBy(() -> rules.check(json.getBytes(ISO_8859_1), JSON)).hasMessageContaining("Invalid UTF-8");
        assertThatThrownBy(() -> rules.check(json.getBytes(UTF_8), JSON + ";charset=other"))
                .hasMessageContaining("charset 'other'");
    }

    @Test
    void aDurationMayBeNull() throws RefusedRequestException {
        byte[] body = "{\"rest\":null}".getBytes(UTF_8);

        assertThat(LeaseEndpoint.RULES.check(body, JSON)).isEqualTo(body);
    }
}
