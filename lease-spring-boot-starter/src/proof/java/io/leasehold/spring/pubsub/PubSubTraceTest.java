package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import brave.Tracing;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.core.publisher.PublisherCustomizer;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.MessageMeters;
import io.leasehold.spring.support.PubSubClient;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.Replica;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationHandler.FirstMatchingCompositeObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.brave.bridge.BraveCurrentTraceContext;
import io.micrometer.tracing.brave.bridge.BravePropagator;
import io.micrometer.tracing.brave.bridge.BraveTracer;
import io.micrometer.tracing.brave.bridge.W3CPropagation;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingReceiverTracingObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelPropagator;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.micrometer.tracing.propagation.Propagator;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.BeanDefinitionBuilder;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;

/** The trace in which a handler runs, with both of Micrometer's tracers and the real client against {@link PubSubServer}. */
@NullMarked
class PubSubTraceTest {
    private static final String TRACE = "1a".repeat(16);
    private static final String SPAN = "2b".repeat(8);
    private static final String PARENT = "00-" + TRACE + "-" + SPAN + "-01";
    private static final String OTHER_PARENT = "00-" + "3c".repeat(16) + "-" + SPAN + "-01";

    @AutoClose
    private final PubSubServer server = new PubSubServer();

    @AutoClose
    private final Tracing brave =
            Tracing.newBuilder().propagationFactory(new W3CPropagation()).build();

    @AutoClose
    private final OpenTelemetrySdk otel = OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()))
                    .build())
            .setPropagators(ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
            .build();

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final Map<String, TraceContext> spans = new ConcurrentHashMap<>();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theHandlerContinuesThePublishersTrace(boolean withBrave) {
        try (Replica leader = withBrave ? startWithBrave(context -> {}) : startWithOtel(context -> {})) {
            TraceContext span = spanFor(Map.of("traceparent", PARENT));

            assertThat(span.traceId()).isEqualTo(TRACE);
            assertThat(span.parentId()).isEqualTo(SPAN);
            assertThat(spanFor(Map.of("googclient_traceparent", PARENT)).traceId())
                    .isEqualTo(TRACE);
            assertThat(spanFor(Map.of("traceparent", PARENT, "googclient_traceparent", OTHER_PARENT))
                            .traceId())
                    .isEqualTo(TRACE);
            assertThat(spanFor(Map.of()).traceId()).isNotEqualTo(TRACE);
            assertThat(spanFor(Map.of("traceparent", "00-broken")).traceId()).isNotEqualTo(TRACE);
            assertThat(meters.get("lease.pubsub.message").timers())
                    .singleElement()
                    .satisfies(timer -> {
                        assertThat(timer.count()).isEqualTo(5);
                        assertThat(timer.getId().getTags())
                                .containsExactly(
                                        Tag.of("error", "none"),
                                        Tag.of("listener", "listener"),
                                        Tag.of("name", leader.lease().settings().name()));
                    });
        }
    }

    @Test
    void theTraceOfGooglesPublisherIsContinued() {
        PublisherCustomizer tracing =
                (publisher, topic) -> publisher.setOpenTelemetry(otel).setEnableOpenTelemetryTracing(true);
        try (Replica leader =
                startWithOtel(context -> context.registerBean(PublisherCustomizer.class, () -> tracing))) {
            Span request = otel.getTracer("test").spanBuilder("request").startSpan();
            Runnable publish = () -> leader.context()
                    .getBean(PubSubTemplate.class)
                    .publish("orders", "tea")
                    .join();

            Context.root().with(request).wrap(publish).run();

            assertThat(spanOf("tea").traceId())
                    .isEqualTo(request.getSpanContext().getTraceId());
        }
    }

    /** Cloud Trace's propagator throws if the id of the span isn't a decimal number. */
    @Test
    void anAttributeThatThePropagatorRefusesDoesNotFailTheMessage() {
        Propagator refusing = mock();
        when(refusing.extract(any(), any())).thenThrow(new NumberFormatException());
        Tracer tracer = new BraveTracer(brave.tracer(), new BraveCurrentTraceContext(brave.currentTraceContext()));
        try (Replica leader = start(tracer, refusing, context -> {})) {
            assertThat(spanFor(Map.of("x-cloud-trace-context", TRACE + "/" + SPAN))
                            .parentId())
                    .isNull();

            assertThat(MessageMeters.of(leader.context()).failed()).isZero();
            assertThat(meters.get("lease.pubsub.message").timer().count()).isOne();
        }
    }

    @Test
    void theTraceOfSpringCloudGcpIsKept() {
        Replica leader = startWithBrave(context -> {
            TestPropertyValues.of("spring.cloud.gcp.trace.pubsub.enabled=true").applyTo(context);
            context.registerBean(Tracing.class, () -> brave);
            context.registerBeanDefinition(
                    "gcpTracing",
                    BeanDefinitionBuilder.rootBeanDefinition(
                                    "com.google.cloud.spring.autoconfigure.trace.pubsub.TracePubSubAutoConfiguration")
                            .getBeanDefinition());
        });
        try (leader) {
            TraceContext span = spanFor(Map.of("traceparent", PARENT, "googclient_traceparent", OTHER_PARENT));

            assertThat(span.traceId()).isEqualTo(TRACE);
            assertThat(span.parentId())
                    .as("the span of Spring Cloud GCP")
                    .isNotNull()
                    .isNotEqualTo(SPAN);
            assertThat(spanFor(Map.of()).parentId()).isNotNull();
            await().untilAsserted(() -> assertThat(server.limits())
                    .as("the limit of a lease without a state, behind the tracing factory")
                    .map(PubSubServer.Limits::messages)
                    .containsExactly(10L, 1000L));
        }
    }

    private TraceContext spanFor(Map<String, String> attributes) {
        String text = "message " + spans.size();
        server.publish(text, attributes);
        return spanOf(text);
    }

    private TraceContext spanOf(String text) {
        await().until(() -> server.acknowledged().contains(text));
        return Objects.requireNonNull(spans.get(text));
    }

    private Replica startWithBrave(Consumer<GenericApplicationContext> customizer) {
        Tracer tracer = new BraveTracer(brave.tracer(), new BraveCurrentTraceContext(brave.currentTraceContext()));
        return start(tracer, new BravePropagator(brave), customizer);
    }

    private Replica startWithOtel(Consumer<GenericApplicationContext> customizer) {
        Tracer tracer = new OtelTracer(otel.getTracer("test"), new OtelCurrentTraceContext(), event -> {});
        return start(tracer, new OtelPropagator(otel.getPropagators(), otel.getTracer("test")), customizer);
    }

    /** Groups the handlers as Spring Boot does. */
    private Replica start(Tracer tracer, Propagator propagator, Consumer<GenericApplicationContext> customizer) {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig()
                .observationHandler(new FirstMatchingCompositeObservationHandler(
                        new PropagatingReceiverTracingObservationHandler<>(tracer, propagator),
                        new DefaultTracingObservationHandler(tracer)))
                .observationHandler(
                        DefaultMeterObservationHandler.builder(meters).build());
        return Replica.start(MemoryStores.lease(), context -> {
            PubSubClient.connect(context, server.address());
            context.registerBean(ObservationRegistry.class, () -> registry);
            context.registerBean(
                    "listener",
                    PubSubListenerContainer.class,
                    () -> new PubSubListenerContainer(
                            context.getBean(PubSubTemplate.class),
                            "orders",
                            String.class,
                            text -> spans.put(
                                    text,
                                    Objects.requireNonNull(tracer.currentSpan()).context())));
            customizer.accept(context);
        });
    }
}
