package io.leasehold.sample;

import org.jspecify.annotations.NullMarked;
import org.springframework.boot.security.autoconfigure.actuate.web.servlet.EndpointRequest;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.CsrfConfigurer;
import org.springframework.security.web.SecurityFilterChain;

/** The filter chain that the starter's documentation describes for Spring Boot 3.5. */
@NullMarked
class ServletFilterChain {
    @Bean
    SecurityFilterChain filterChain(HttpSecurity http, Customizer<CsrfConfigurer<HttpSecurity>> leaseOperations)
            throws Exception {
        return http.csrf(leaseOperations)
                .authorizeHttpRequests(requests -> {
                    requests.requestMatchers(EndpointRequest.to("health")).permitAll();
                    requests.anyRequest().authenticated();
                })
                .formLogin(Customizer.withDefaults())
                .httpBasic(Customizer.withDefaults())
                .build();
    }
}
