package io.leasehold.sample;

import org.springframework.boot.security.autoconfigure.actuate.web.servlet.EndpointRequest;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.CsrfConfigurer;
import org.springframework.security.web.util.matcher.AndRequestMatcher;
import org.springframework.security.web.util.matcher.RequestHeaderRequestMatcher;

/** The bean that the starter's documentation shows. */
class ServletCsrfExemption {
    @Bean
    Customizer<CsrfConfigurer<HttpSecurity>> leaseOperations() {
        return csrf -> csrf.ignoringRequestMatchers(new AndRequestMatcher(
                EndpointRequest.to("lease", "leasestate"),
                new RequestHeaderRequestMatcher("Content-Type", "application/json")));
    }
}
