package io.leasehold.sample;

import org.springframework.boot.security.autoconfigure.actuate.web.reactive.EndpointRequest;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.web.server.csrf.CsrfWebFilter;
import org.springframework.security.web.server.util.matcher.AndServerWebExchangeMatcher;
import org.springframework.security.web.server.util.matcher.NegatedServerWebExchangeMatcher;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatcher.MatchResult;

/** The bean that the starter's documentation shows. */
class ReactiveCsrfExemption {
    @Bean
    Customizer<ServerHttpSecurity.CsrfSpec> leaseOperations() {
        var operations = new AndServerWebExchangeMatcher(
                EndpointRequest.to("lease", "leasestate"),
                exchange -> "application/json"
                                .equals(exchange.getRequest().getHeaders().getFirst("Content-Type"))
                        ? MatchResult.match()
                        : MatchResult.notMatch());
        return csrf -> csrf.requireCsrfProtectionMatcher(new AndServerWebExchangeMatcher(
                CsrfWebFilter.DEFAULT_CSRF_MATCHER, new NegatedServerWebExchangeMatcher(operations)));
    }
}
