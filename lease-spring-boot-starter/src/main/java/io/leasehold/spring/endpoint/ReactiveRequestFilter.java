package io.leasehold.spring.endpoint;

import io.leasehold.internal.Causes;
import io.leasehold.spring.endpoint.EndpointRoutes.Route;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferLimitException;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Applies the {@link RequestRules}. This filter runs last, so that security filters see the original request and can
 * reject it first.
 */
final class ReactiveRequestFilter implements WebFilter {
    private final EndpointRoutes routes;

    ReactiveRequestFilter(EndpointRoutes routes) {
        this.routes = routes;
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        ServerHttpRequest request = exchange.getRequest();
        Route route = routes.find(request.getMethod().name(), request.getPath().pathWithinApplication());
        if (route == null) {
            return chain.filter(exchange);
        }
        if (route.redirects()) {
            exchange.getResponse().setStatusCode(HttpStatus.FOUND);
            exchange.getResponse().getHeaders().set(HttpHeaders.LOCATION, EndpointRoutes.PAGE);
            return exchange.getResponse().setComplete();
        }

        // HTTP/2 forbids the header Connection. WebFlux hides the protocol, but only HTTP/1 requires a Host.
        if (request.getHeaders().getFirst(HttpHeaders.HOST) != null) {
            closeOnConflict(exchange.getResponse());
            if (EndpointRoutes.RECONNECT.equals(request.getURI().getRawQuery())) {
                exchange.getResponse().getHeaders().set(HttpHeaders.CONNECTION, "close");
            }
        }
        Mono<byte[]> body = route.hasBody() ? read(request, route.rules()) : Mono.empty();
        return body.defaultIfEmpty(new byte[0])
                .flatMap(bytes -> Mono.fromCallable(() -> {
                    route.checkQuery(request.getQueryParams().keySet());
                    return checked(request, route.rules(), bytes);
                }))
                .flatMap(checked -> {
                    Mono<Void> operation =
                            chain.filter(exchange.mutate().request(checked).build());
                    // A client that gives up would interrupt a change halfway. cache() ignores the cancellation.
                    return HttpMethod.GET.equals(request.getMethod()) ? operation : operation.cache();
                })
                .onErrorMap(ReactiveRequestFilter::exceedsCodecs, ReactiveRequestFilter::tooLargeForCodecs)
                .onErrorResume(RefusedRequestException.class, e -> refuse(exchange.getResponse(), e));
    }

    /** A load balancer then sends the next attempt to another instance. */
    private static void closeOnConflict(ServerHttpResponse response) {
        response.beforeCommit(() -> Mono.fromRunnable(() -> {
            if (HttpStatus.CONFLICT.equals(response.getStatusCode())) {
                response.getHeaders().set(HttpHeaders.CONNECTION, "close");
            }
        }));
    }

    private static Mono<byte[]> read(ServerHttpRequest request, RequestRules rules) {
        HttpHeaders headers = request.getHeaders();
        if (headers.getContentLength() > rules.limit()) {
            return Mono.error(rules.tooLarge());
        }
        return DataBufferUtils.join(request.getBody(), rules.limit())
                .onErrorMap(DataBufferLimitException.class, e -> rules.tooLarge())
                .map(ReactiveRequestFilter::consume)
                .flatMap(bytes ->
                        Mono.fromCallable(() -> rules.check(bytes, headers.getFirst(HttpHeaders.CONTENT_TYPE))));
    }

    private static byte[] consume(DataBuffer buffer) {
        try {
            byte[] bytes = new byte[buffer.readableByteCount()];
            buffer.read(bytes);
            return bytes;
        } finally {
            DataBufferUtils.release(buffer);
        }
    }

    private static ServerHttpRequest checked(ServerHttpRequest request, RequestRules rules, byte[] body) {
        return new ServerHttpRequestDecorator(request) {
            @Override
            public MultiValueMap<String, String> getQueryParams() {
                MultiValueMap<String, String> visible = new LinkedMultiValueMap<>(super.getQueryParams());
                visible.keySet().retainAll(rules.parameters());
                return visible;
            }

            @Override
            public Flux<DataBuffer> getBody() {
                return body.length == 0 ? Flux.empty() : Flux.just(DefaultDataBufferFactory.sharedInstance.wrap(body));
            }
        };
    }

    private static boolean exceedsCodecs(Throwable failure) {
        return Causes.root(failure) instanceof DataBufferLimitException;
    }

    private static Throwable tooLargeForCodecs(Throwable failure) {
        return RefusedRequestException.tooLarge("The body is too large for WebFlux: "
                + Causes.root(failure).getMessage()
                + ". Post fewer entries, or raise spring.http.codecs.max-in-memory-size");
    }

    private static Mono<Void> refuse(ServerHttpResponse response, RefusedRequestException refusal) {
        response.setStatusCode(refusal.status());
        response.getHeaders().setContentType(MediaType.APPLICATION_JSON);
        return response.writeWith(Mono.just(response.bufferFactory().wrap(refusal.answer())));
    }
}
