package io.leasehold.spring.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.spring.LeaderStream;
import java.util.concurrent.CompletableFuture;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

@Component
class OrderTopic implements LeaderStream {
    private final String broker;
    private final OrderService orders;

    OrderTopic(@Value("${orders.broker}") String broker, OrderService orders) {
        this.broker = broker;
        this.orders = orders;
    }

    @Override
    public void read(Reading reading) throws Exception {
        var lost = new CompletableFuture<Void>();
        var client = new MqttClient(broker, "order-service", new MemoryPersistence());
        // Set before connecting, because the broker sends the session's messages at once.
        client.setCallback(new MqttCallback() {
            @Override
            public void messageArrived(String topic, MqttMessage message) {
                reading.handle(() -> orders.process(new String(message.getPayload(), UTF_8)));
            }

            @Override
            public void connectionLost(Throwable cause) {
                lost.completeExceptionally(cause);
            }

            @Override
            public void deliveryComplete(IMqttDeliveryToken token) {}
        });
        var options = new MqttConnectOptions();
        options.setCleanSession(false);
        options.setMqttVersion(MqttConnectOptions.MQTT_VERSION_3_1_1); // or Paho retries an aborted connect
        try {
            client.connect(options);
            client.subscribe("orders", 1);
            reading.keepAlive();
            lost.get(); // A hand-over interrupts this after the running message.
        } finally {
            client.disconnectForcibly(0, 0, false);
            client.close();
        }
    }
}
