package io.leasehold.spring.observation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderStream.Reading;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.micrometer.common.KeyValue;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

@NullMarked
class StreamObservationTest {
    private final FakeStream stream = new FakeStream();
    private final PrometheusMeterRegistry meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    private ApplicationContextRunner application() {
        meters.throwExceptionOnRegistrationFailure();
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class,
                        DataSourceTransactionManagerAutoConfiguration.class,
                        ObservationAutoConfiguration.class,
                        MetricsAutoConfiguration.class))
                .withUserConfiguration(PatientStores.class)
                .withBean(MeterRegistry.class, () -> meters)
                .withBean("feed", FakeStream.class, () -> stream)
                .withPropertyValues(
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "lease.ttl=1h",
                        "lease.leases.orders.renew-interval=200ms");
    }

    private static Observation current(ApplicationContext context) {
        return Objects.requireNonNull(context.getBean(ObservationRegistry.class).getCurrentObservation());
    }

    private long count(String error) {
        return meters.get("lease.stream.event").tag("error", error).timer().count();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anObservationCoversAnEventAndItsCommit(boolean partitioned) {
        (partitioned ? application().withPropertyValues("lease.leases.orders.partitions=1") : application())
                .run(context -> {
                    assertThat(context.getBeansOfType(LeaderLease.class)).hasSize(partitioned ? 0 : 1);
                    List<Observation> seen = new ArrayList<>();

                    stream.reading(0).handle("1", () -> {
                        seen.add(current(context));
                        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                            @Override
                            public void afterCommit() {
                                seen.add(current(context));
                            }
                        });
                    });

                    assertThat(seen).hasSize(2).containsOnly(seen.get(0));
                    assertThat(seen.get(0).getContext().getAllKeyValues())
                            .containsExactly(KeyValue.of("name", "orders"), KeyValue.of("stream", "feed"));
                    assertThat(meters.scrape())
                            .contains(
                                    "lease_stream_event_seconds_count{error=\"none\",name=\"orders\",stream=\"feed\"} 1",
                                    "lease_stream_handled_total");
                });
    }

    @Test
    void aBatchIsOneObservationAndAKeepAliveIsNone() {
        application().run(context -> {
            Reading reading = stream.reading(0);
            List<Observation> seen = new ArrayList<>();

            reading.keepAlive("0");
            reading.handle(List.<String>of(), event -> event, event -> {}, (event, failure) -> {});
            reading.handle(
                    List.of("1", "two"),
                    event -> event,
                    event -> assertThat(Integer.parseInt(event)).isOne(),
                    (event, failure) -> seen.add(current(context)));

            assertThat(seen).hasSize(1);
            assertThat(count("none")).isOne();
        });
    }

    @Test
    void aFailedEventIsAnError() {
        application().run(context -> {
            assertThatThrownBy(() -> stream.reading(0).handle("1", () -> {
                        throw new ArithmeticException();
                    }))
                    .isInstanceOf(ArithmeticException.class);

            assertThat(count("ArithmeticException")).isOne();
        });
    }

    @Test
    void aPropertyTurnsItOff() {
        application()
                .withPropertyValues("management.observations.enable.lease.stream.event=false")
                .run(context -> {
                    Reading reading = stream.reading(0);
                    reading.handle("1", () -> {});

                    assertThat(reading.position()).contains("1");
                    assertThat(meters.find("lease.stream.event").timer()).isNull();
                });
    }
}
