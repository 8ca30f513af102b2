package io.leasehold.sample;

import org.jspecify.annotations.NullMarked;
import org.springframework.boot.security.autoconfigure.actuate.web.reactive.EndpointRequest;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.web.server.SecurityWebFilterChain;

/** The filter chain that the starter's documentation describes for Spring Boot 3.5. */
@NullMarked
class ReactiveFilterChain {
    @Bean
    SecurityWebFilterChain filterChain(
            ServerHttpSecurity http, Customizer<ServerHttpSecurity.CsrfSpec> leaseOperations) {
        return http.csrf(leaseOperations)
                .authorizeExchange(exchanges -> {
                    exchanges.matchers(EndpointRequest.to("health")).permitAll();
                    exchanges.anyExchange().authenticated();
                })
                .formLogin(Customizer.withDefaults())
                .httpBasic(Customizer.withDefaults())
                .build();
    }
}
