package io.leasehold.spring.manual;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.annotation.Bean;

@NullMarked
class PaymentMessages {
    interface Payments {
        void book(String id, String currency, String amount);
    }

    @Bean
    @LeaderOnly("payments")
    PubSubListenerContainer paymentListener(PubSubTemplate template, Payments payments) {
        return new PubSubListenerContainer(template, "payments", message -> {
            String currency = message.getAttributesOrDefault("currency", "EUR");
            payments.book(message.getMessageId(), currency, message.getData().toStringUtf8());
        });
    }
}
