package com.example.orders;

import com.google.api.gax.core.CredentialsProvider;
import com.google.api.gax.core.NoCredentialsProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;

@SpringBootApplication
public class OrdersApplication {
    public static void main(String[] args) {
        SpringApplication.run(OrdersApplication.class, args);
    }

    /** Keeps Google's client from searching for credentials, which the emulator doesn't need. */
    @Bean
    @ConditionalOnProperty("spring.cloud.gcp.pubsub.emulator-host")
    CredentialsProvider googleCredentials() {
        return NoCredentialsProvider.create();
    }
}
