package io.leasehold.spring.endpoint;

import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.springframework.http.server.PathContainer.PathSegment;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;

/** Hides query parameters from the actuator on some paths. It runs last, so security filters still see them. */
final class ReactiveQueryFilter implements WebFilter {
    private final Predicate<String> paths;

    ReactiveQueryFilter(Predicate<String> paths) {
        this.paths = paths;
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        ServerHttpRequest request = exchange.getRequest();
        if (request.getURI().getRawQuery() == null || !paths.test(decodedPath(request))) {
            return chain.filter(exchange);
        }
        ServerHttpRequest withoutQuery = new ServerHttpRequestDecorator(request) {
            @Override
            public MultiValueMap<String, String> getQueryParams() {
                return new LinkedMultiValueMap<>();
            }
        };
        return chain.filter(exchange.mutate().request(withoutQuery).build());
    }

    private static String decodedPath(ServerHttpRequest request) {
        return request.getPath().pathWithinApplication().elements().stream()
                .map(element -> element instanceof PathSegment segment ? segment.valueToMatch() : element.value())
                .collect(Collectors.joining());
    }
}
