package io.leasehold.spring.rabbit;

import com.rabbitmq.client.Channel;
import io.leasehold.spring.support.BootModules;
import io.leasehold.spring.support.ListenerTechnology;
import io.leasehold.spring.support.RabbitNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.annotation.RabbitListenerConfigurer;
import org.springframework.amqp.rabbit.config.AbstractRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.config.ContainerCustomizer;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerEndpoint;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.support.AmqpHeaders;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.messaging.handler.annotation.Header;

/** RabbitMQ, with one node and durable queues. */
final class RabbitTechnology implements ListenerTechnology {
    private final String kind;
    private final RabbitNode node = new RabbitNode();
    private final Map<String, Queue> limited = new ConcurrentHashMap<>();
    private final Set<List<String>> ended = ConcurrentHashMap.newKeySet();

    /** The kind of container: simple or direct. */
    RabbitTechnology(String kind) {
        this.kind = kind;
    }

    @Override
    public void startBroker() throws Exception {
        node.start();
    }

    @Override
    public void stopBroker() {
        node.stop();
    }

    @Override
    public void close() throws Exception {
        node.close();
    }

    @Override
    public boolean keepsMessages() {
        return true;
    }

    @Override
    public String[] properties() {
        return new String[] {
            BootModules.only("amqp", "rabbit"),
            "spring.rabbitmq.host=127.0.0.1",
            "spring.rabbitmq.port=" + node.port(),
            "spring.rabbitmq.listener.type=" + kind,
            "spring.rabbitmq.listener.simple.concurrency=${consumers:3}",
            "spring.rabbitmq.listener.direct.consumers-per-queue=${consumers:3}",
        };
    }

    @Override
    public void addListener(GenericApplicationContext context, Consumer<String> handler) {
        if (!context.getEnvironment().getProperty("undeclared", Boolean.class, false)) {
            context.registerBean(
                    Queue.class, () -> queue(context.getEnvironment().getRequiredProperty("destination")));
        }
        context.registerBean(ShortWaits.class);
        context.getBeanFactory().addBeanPostProcessor(new DeliveryEnds());
        if (context.getEnvironment().containsProperty("plain-listener")) {
            SimpleRabbitListenerEndpoint endpoint = new SimpleRabbitListenerEndpoint();
            endpoint.setId("orders");
            endpoint.setQueueNames(context.getEnvironment().getRequiredProperty("destination"));
            endpoint.setMessageListener(
                    message -> handler.accept(new String(message.getBody(), StandardCharsets.UTF_8)));
            context.registerBean(
                    RabbitListenerConfigurer.class, () -> registrar -> registrar.registerEndpoint(endpoint));
        } else if (context.getEnvironment().getProperty("acknowledges-first", Boolean.class, false)) {
            context.registerBean(AcknowledgesFirst.class, () -> new AcknowledgesFirst(handler));
        } else {
            context.registerBean(Orders.class, () -> new Orders(handler));
        }
    }

    @Override
    public void send(ApplicationContext context, String destination, String text) {
        context.getBean(RabbitTemplate.class).convertAndSend(destination, text);
    }

    @Override
    public SmartLifecycle container(ApplicationContext context) {
        return Objects.requireNonNull(
                context.getBean(RabbitListenerEndpointRegistry.class).getListenerContainer("orders"));
    }

    @Override
    public void publish(String destination, String text) {
        publish(destination, text, 1);
    }

    void publish(String destination, String text, int times) {
        CachingConnectionFactory connections = new CachingConnectionFactory("127.0.0.1", node.port());
        try {
            new RabbitAdmin(connections).declareQueue(queue(destination));
            RabbitTemplate template = new RabbitTemplate(connections);
            for (int i = 0; i < times; i++) {
                template.convertAndSend(destination, (Object) text, message -> {
                    message.getMessageProperties()
                            .setMessageId(UUID.randomUUID().toString());
                    return message;
                });
            }
        } finally {
            connections.destroy();
        }
    }

    /** Makes the destination a quorum queue that drops a message after so many returns. */
    void limitDeliveries(String destination, int limit) {
        limited.put(
                destination,
                QueueBuilder.durable(destination).quorum().deliveryLimit(limit).build());
    }

    void deleteWithConsumers(String destination) {
        limited.put(destination, QueueBuilder.durable(destination).autoDelete().build());
    }

    private Queue queue(String destination) {
        return limited.getOrDefault(destination, new Queue(destination));
    }

    /** Whether a container with retries has made its last attempt for a delivery. */
    boolean hasEnded(String destination, String text) {
        return ended.contains(List.of(destination, text));
    }

    private final class DeliveryEnds implements BeanPostProcessor, MethodInterceptor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (bean instanceof AbstractRabbitListenerContainerFactory<?> factory && factory.getAdviceChain() != null) {
                factory.setAdviceChain(Stream.concat(Stream.of(this), Stream.of(factory.getAdviceChain()))
                        .toArray(Advice[]::new));
            }
            return bean;
        }

        @Override
        public @Nullable Object invoke(MethodInvocation call) throws Throwable {
            try {
                return call.proceed();
            } finally {
                if (call.getArguments()[1] instanceof Message message) {
                    ended.add(List.of(
                            message.getMessageProperties().getConsumerQueue(),
                            new String(message.getBody(), StandardCharsets.UTF_8)));
                }
            }
        }
    }

    record AcknowledgesFirst(Consumer<String> handler) {

        @RabbitListener(id = "orders", queues = "${destination}")
        void receive(String text, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag) throws IOException {
            if (channel.isOpen()) {
                channel.basicAck(tag, false);
            }
            handler.accept(text);
        }
    }

    /** By default, a stop takes up to a second, and a reconnect five. */
    static final class ShortWaits implements ContainerCustomizer<SimpleMessageListenerContainer> {
        @Override
        public void configure(SimpleMessageListenerContainer container) {
            container.setReceiveTimeout(100);
            container.setRecoveryInterval(500);
        }
    }

    record Orders(Consumer<String> handler) {

        @RabbitListener(id = "orders", queues = "${destination}")
        void receive(String text) {
            handler.accept(text);
        }
    }
}
