package io.leasehold.spring.manual;

import java.io.File;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.file.dsl.Files;

@Configuration(proxyBeanMethods = false)
class OrderFiles {
    @Bean
    IntegrationFlow orderInbox(@Value("${orders.inbox}") String inbox, OrderImport orders) {
        var files = Files.inboundAdapter(new File(inbox)).patternFilter("*.csv").preventDuplicates(false);
        var poller = Pollers.fixedDelay(1000).maxMessagesPerPoll(100);
        return IntegrationFlow.from(files, adapter -> adapter.poller(poller))
                .handle(message -> {
                    File file = (File) message.getPayload();
                    orders.store(file); // @Transactional, so its rows are committed when it returns
                    if (!file.delete()) throw new IllegalStateException("Can't delete " + file);
                })
                .get();
    }
}
