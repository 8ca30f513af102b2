package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.proxies;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.reflection;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.resource;

import com.google.cloud.spring.pubsub.core.subscriber.PubSubSubscriberOperations;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubMessageSource;
import io.leasehold.LeaderLease;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.lettuce.core.RedisClient;
import jakarta.jms.ConnectionFactory;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.aot.generate.GenerationContext;
import org.springframework.aot.hint.FieldHint;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeHint;
import org.springframework.aot.hint.annotation.ReflectiveRuntimeHintsRegistrar;
import org.springframework.beans.factory.aot.AotServices;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.aot.BeanRegistrationCode;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroup;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroups;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroupsPostProcessor;
import org.springframework.boot.mongodb.autoconfigure.MongoConnectionDetails;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.integration.channel.NullChannel;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.jms.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.RecordMessagingMessageListenerAdapter;
import org.springframework.util.ClassUtils;

/** Checks the hints only. No native image is built. */
@Tag("slow")
class RuntimeHintsTest {
    private static final RuntimeHints HINTS = new RuntimeHints();

    @TempDir
    Path directory;

    @BeforeAll
    static void registerAsTheBuildWould() {
        ours(RuntimeHintsRegistrar.class)
                .forEach(registrar -> registrar.registerHints(HINTS, RuntimeHintsTest.class.getClassLoader()));
    }

    private static <T> Stream<T> ours(Class<T> service) {
        return AotServices.factories().load(service).stream()
                .filter(found -> found.getClass().getName().startsWith("io.leasehold."));
    }

    private static List<Path> files(Path root) throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }

    @Test
    void everyScriptAndEveryFileOfThePageHasAHint() throws IOException {
        for (String directory :
                List.of("../lease-core/src/main/resources", "src/main/resources", "src/main/filtered-resources")) {
            Path root = Path.of(directory);
            // The alerts and the dashboard are for copying. No code loads them.
            assertThat(files(root.resolve("io")))
                    .map(file -> root.relativize(file).toString().replace('\\', '/'))
                    .filteredOn(name -> !name.startsWith("io/leasehold/prometheus/"))
                    .isNotEmpty()
                    .allMatch(name -> resource().forResource(name).test(HINTS));
        }
    }

    @Test
    void everyTypeThatIsLookedUpByNameHasAHint() throws IOException {
        Pattern lookUp = Pattern.compile("(?:isPresent|forName|resolveClassName)\\(\\s*\"([^\"]+)\"");
        List<String> names = new ArrayList<>();
        for (Path source : files(Path.of("src/main/java"))) {
            lookUp.matcher(Files.readString(source)).results().forEach(found -> names.add(found.group(1)));
        }
        assertThat(names)
                .filteredOn(name -> ClassUtils.isPresent(name, null))
                .isNotEmpty()
                .allMatch(name -> reflection()
                        .onType(ClassUtils.resolveClassName(name, null))
                        .test(HINTS));
    }

    @Test
    void theActuatorDerivesTheHintsOfThePagesJson() throws ClassNotFoundException {
        String endpoint = "io.leasehold.spring.endpoint.";
        RuntimeHints hints = new RuntimeHints();

        new ReflectiveRuntimeHintsRegistrar().registerRuntimeHints(hints, Class.forName(endpoint + "LeaseEndpoint"));

        assertThat(hints)
                .matches(reflection().onMethodInvocation(Class.forName(endpoint + "LeaseView$Messages"), "handled"))
                .matches(reflection().onMethodInvocation(Class.forName(endpoint + "JobView"), "stuck"));
    }

    @Test
    void membersThatAreReadByNameHaveHints() {
        assertThat(HINTS)
                .matches(reflection().onMethodInvocation(DataSourceTransactionManager.class, "getDataSource"))
                .matches(reflection().onMethodInvocation(RabbitListenerEndpointRegistry.class, "getListenerContainer"))
                .matches(reflection().onMethodInvocation(MongoConnectionDetails.class, "getConnectionString"))
                .matches(reflection().onFieldAccess(RedisClient.class, "redisURI"))
                .matches(reflection().onFieldAccess(LeaseProperties.class, "ttl"))
                .matches(reflection().onFieldAccess(LeaseProperties.Named.class, "partitions"))
                .matches(reflection().onFieldAccess(LeaseJdbcProperties.class, "initializeSchema"));
    }

    @Test
    void theProxiesOfTheLeadersHealthGroupHaveHints() {
        new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues("lease.name=orders", "lease.store=none", "management.health.leader.enabled=true")
                .run(context -> {
                    HealthEndpointGroups groups = context.getBean(HealthEndpointGroupsPostProcessor.class)
                            .postProcessHealthEndpointGroups(HealthEndpointGroups.of(mock(), Map.of()));

                    assertThat(HINTS)
                            .matches(proxies().forInterfaces(groups.getClass().getInterfaces()))
                            .matches(proxies()
                                    .forInterfaces(
                                            groups.getPrimary().getClass().getInterfaces()))
                            .matches(reflection().onMethodInvocation(HealthEndpointGroup.class, "isMember"));
                });
    }

    @Test
    void theListedListenersExist() {
        assertThat(ListenerProxyHints.LISTENERS).allMatch(name -> ClassUtils.isPresent(name, null));
    }

    @Test
    void theFieldsThatLeadToAListenersMethodHaveHints() {
        assertThat(HINTS.reflection().typeHints().flatMap(TypeHint::fields).map(FieldHint::getName))
                .contains(
                        "handlerAdapter",
                        "handlerMethod",
                        "invokerHandlerMethod",
                        "handlers",
                        "blockingMessageListener");
    }

    @Test
    void theGuardOfAJmsListenerHasAHint() {
        var container = new DefaultMessageListenerContainer();
        container.setSessionTransacted(true);
        container.setConnectionFactory(mock(ConnectionFactory.class));
        container.setDestinationName("orders");
        container.setMessageListener(new MessagingMessageListenerAdapter());

        assertHinted(HINTS, container, DefaultMessageListenerContainer::getMessageListener);
    }

    @Test
    void theGuardsOfKafkasAdapterAndOfALambdaHaveHints() {
        assertKafkaHinted(HINTS, new RecordMessagingMessageListenerAdapter<>(null, null));
        assertKafkaHinted(HINTS, (MessageListener<String, String>) record -> {});
    }

    static class OwnListener implements MessageListener<String, String>, ConsumerSeekAware {
        @Override
        public void onMessage(ConsumerRecord<String, String> record) {}
    }

    @Test
    void theGuardOfAListenerBeanHasAHint() {
        var beans = new DefaultListableBeanFactory();
        beans.registerBeanDefinition("listener", new RootBeanDefinition(OwnListener.class));
        RuntimeHints hints = new RuntimeHints();
        GenerationContext generation = mock(GenerationContext.class, call -> hints);

        ours(BeanRegistrationAotProcessor.class)
                .map(processor -> processor.processAheadOfTime(RegisteredBean.of(beans, "listener")))
                .filter(Objects::nonNull)
                .forEach(contribution -> contribution.applyTo(generation, mock(BeanRegistrationCode.class)));

        assertKafkaHinted(hints, new OwnListener());
    }

    @Test
    void theProxyOfAPubSubSourceHasAHint() {
        var source = new PubSubMessageSource(mock(PubSubSubscriberOperations.class), "orders");
        source.setMaxFetchSize(2);
        var poller = new SourcePollingChannelAdapter();
        poller.setSource(source);
        poller.setOutputChannel(new NullChannel());

        assertHinted(HINTS, poller, SourcePollingChannelAdapter::getMessageSource);
    }

    private void assertKafkaHinted(RuntimeHints hints, Object listener) {
        var properties = new ContainerProperties("orders");
        properties.setMessageListener(listener);
        var container = new KafkaMessageListenerContainer<>(new DefaultKafkaConsumerFactory<>(Map.of()), properties);

        assertHinted(hints, container, held -> held.getContainerProperties().getMessageListener());
    }

    /** Takes the proxy from a standby, whose containers connect to nothing. */
    @SuppressWarnings("unchecked")
    private <T> void assertHinted(RuntimeHints hints, T container, Function<T, @Nullable Object> proxyOf) {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues("lease.name=orders", "lease.ttl=1h", "lease.file.path=" + directory);
        runner.run(leader -> {
            await().until(leader.getBean(LeaderLease.class)::isHeld);
            runner.withPropertyValues("lease.listeners=container")
                    .withBean("container", (Class<T>) container.getClass(), () -> container)
                    .run(standby -> assertThat(standby).hasNotFailed());
        });

        Class<?> proxy = Objects.requireNonNull(proxyOf.apply(container)).getClass();
        assertThat(proxy).matches(Proxy::isProxyClass);
        assertThat(hints).matches(proxies().forInterfaces(proxy.getInterfaces()));
    }
}
