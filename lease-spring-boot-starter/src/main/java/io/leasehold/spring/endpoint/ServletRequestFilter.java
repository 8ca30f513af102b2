package io.leasehold.spring.endpoint;

import io.leasehold.spring.endpoint.EndpointRoutes.Route;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.server.RequestPath;
import org.springframework.web.util.ServletRequestPathUtils;

/**
 * Applies the {@link RequestRules}. This filter runs last, so that security filters see the original request and can
 * reject it first.
 */
final class ServletRequestFilter implements Filter {
    private final EndpointRoutes routes;

    ServletRequestFilter(EndpointRoutes routes) {
        this.routes = routes;
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        Route route = request instanceof HttpServletRequest http ? routeOf(http) : null;
        if (route == null) {
            chain.doFilter(request, response);
            return;
        }
        if (route.redirects()) {
            // sendRedirect would make the location absolute.
            ((HttpServletResponse) response).setStatus(HttpServletResponse.SC_FOUND);
            ((HttpServletResponse) response).setHeader(HttpHeaders.LOCATION, EndpointRoutes.PAGE);
            return;
        }
        if (EndpointRoutes.RECONNECT.equals(((HttpServletRequest) request).getQueryString())
                && request.getProtocol().startsWith("HTTP/1")) {
            ((HttpServletResponse) response).setHeader(HttpHeaders.CONNECTION, "close");
        }
        try {
            byte[] body = route.hasBody() ? read(request, route.rules()) : new byte[0];
            route.checkQuery(request.getParameterMap().keySet());
            chain.doFilter(
                    new Checked((HttpServletRequest) request, route.rules().parameters(), body),
                    request.getProtocol().startsWith("HTTP/1")
                            ? new Closing((HttpServletResponse) response)
                            : response);
        } catch (RefusedRequestException e) {
            ((HttpServletResponse) response).setStatus(e.status().value());
            response.setContentType(MediaType.APPLICATION_JSON_VALUE);
            response.getOutputStream().write(e.answer());
        }
    }

    /**
     * Tries both the normalized and the raw path. The server removes segments such as {@code ..}, but Spring MVC treats
     * them as names.
     */
    private @Nullable Route routeOf(HttpServletRequest request) {
        String path = Objects.requireNonNullElse(request.getPathInfo(), request.getServletPath());
        Route route = routes.find(request.getMethod(), path);
        if (route != null || (!path.isEmpty() && request.getRequestURI().equals(request.getContextPath() + path))) {
            return route;
        }
        RequestPath cached = (RequestPath) request.getAttribute(ServletRequestPathUtils.PATH_ATTRIBUTE);
        try {
            // Early releases of Spring 6.2 can't parse a path without caching it.
            return routes.find(
                    request.getMethod(),
                    ServletRequestPathUtils.parseAndCache(request).pathWithinApplication());
        } catch (IllegalArgumentException e) {
            // Spring MVC finds no handler for such a path either.
            return null;
        } finally {
            ServletRequestPathUtils.setParsedRequestPath(cached, request);
        }
    }

    private static byte[] read(ServletRequest request, RequestRules rules) throws IOException, RefusedRequestException {
        rules.checkLength(request.getContentLengthLong());
        return rules.check(request.getInputStream().readNBytes(rules.limit() + 1), request.getContentType());
    }

    /** Closes the connection after a conflict, so that a load balancer sends the next attempt to another instance. */
    private static final class Closing extends HttpServletResponseWrapper {
        Closing(HttpServletResponse response) {
            super(response);
        }

        @Override
        public void setStatus(int status) {
            super.setStatus(status);
            if (status == Answer.CONFLICT) {
                setHeader(HttpHeaders.CONNECTION, "close");
            }
        }
    }

    private static final class Checked extends HttpServletRequestWrapper {
        private final Set<String> parameters;
        private final int length;
        private final ServletInputStream body;

        Checked(HttpServletRequest request, Set<String> parameters, byte[] body) {
            super(request);
            this.parameters = parameters;
            this.length = body.length;
            this.body = new Body(new ByteArrayInputStream(body));
        }

        @Override
        public Map<String, String[]> getParameterMap() {
            Map<String, String[]> visible = new HashMap<>(super.getParameterMap());
            visible.keySet().retainAll(parameters);
            return visible;
        }

        @Override
        public @Nullable String getQueryString() {
            String visible = Stream.of(Objects.requireNonNullElse(super.getQueryString(), "")
                            .split("&", -1))
                    .filter(parameter -> parameters.contains(parameter.split("=", 2)[0]))
                    .collect(Collectors.joining("&"));
            return visible.isEmpty() ? null : visible;
        }

        @Override
        public ServletInputStream getInputStream() {
            return body;
        }

        @Override
        public int getContentLength() {
            return length;
        }

        @Override
        public long getContentLengthLong() {
            return length;
        }
    }

    private static final class Body extends ServletInputStream {
        private final ByteArrayInputStream bytes;

        Body(ByteArrayInputStream bytes) {
            this.bytes = bytes;
        }

        @Override
        public int read() {
            return bytes.read();
        }

        @Override
        public int read(byte[] buffer, int offset, int length) {
            return bytes.read(buffer, offset, length);
        }

        @Override
        public boolean isFinished() {
            return bytes.available() == 0;
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void setReadListener(ReadListener listener) {
            throw new IllegalStateException("The body has already been read");
        }
    }
}
