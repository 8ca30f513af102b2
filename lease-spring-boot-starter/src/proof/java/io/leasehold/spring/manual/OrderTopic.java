package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderStream;
import java.io.IOException;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingDeque;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

@Component
class OrderTopic implements LeaderStream {
    private final String broker;
    private final int timeoutSeconds;
    private final OrderParser parser;
    private final OrderStore orders;
    private final JdbcClient jdbc;

    OrderTopic(
            @Value("${orders.broker}") String broker,
            @Value("${orders.timeout-seconds:10}") int timeoutSeconds,
            OrderParser parser,
            OrderStore orders,
            JdbcClient jdbc) {
        this.broker = broker;
        this.timeoutSeconds = timeoutSeconds;
        this.parser = parser;
        this.orders = orders;
        this.jdbc = jdbc;
    }

    @Override
    public void read(Reading reading) throws Exception {
        var options = new MqttConnectOptions();
        options.setCleanSession(false);
        options.setMqttVersion(MqttConnectOptions.MQTT_VERSION_3_1_1); // or Paho retries an aborted connect
        options.setConnectionTimeout(timeoutSeconds);
        options.setKeepAliveInterval(timeoutSeconds);
        var inbox = new Inbox();
        var client = new MqttClient(broker, "order-service", new MemoryPersistence());
        client.setTimeToWait(timeoutSeconds * 1000L); // for the answers to connect and subscribe
        client.setManualAcks(true);
        client.setCallback(inbox); // before connecting, because the broker sends the session's messages at once
        try {
            client.connect(options);
            client.subscribe("orders", 1);
            reading.keepAlive();
            while (true) {
                MqttMessage message = inbox.take(); // A hand-over interrupts this.
                reading.handle(workFor(message.getPayload()));
                client.messageArrivedComplete(message.getId(), message.getQos());
            }
        } finally {
            client.disconnectForcibly(0, 0, false);
            client.close();
        }
    }

    /** Catches only the parser's exception. Any other failure ends the reading without an acknowledgement. */
    private Runnable workFor(byte[] payload) {
        try {
            Order order = parser.parse(payload);
            return () -> orders.save(order);
        } catch (IllegalArgumentException unreadable) {
            return () -> jdbc.sql("insert into unreadable_messages (payload) values (?)")
                    .param(payload)
                    .update();
        }
    }

    /** Never blocks Paho's thread. Behind a slow callback, Paho stops reading and misses the answers to its pings. */
    private static class Inbox implements MqttCallback {
        private final BlockingDeque<Callable<MqttMessage>> queue = new LinkedBlockingDeque<>();

        MqttMessage take() throws Exception {
            return queue.take().call();
        }

        @Override
        public void messageArrived(String topic, MqttMessage message) {
            queue.add(() -> message);
        }

        @Override
        public void connectionLost(Throwable cause) {
            queue.addFirst(() -> {
                throw new IOException("The connection to the broker is lost", cause);
            });
        }

        @Override
        public void deliveryComplete(IMqttDeliveryToken token) {}
    }
}
