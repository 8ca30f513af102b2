package io.leasehold.sample;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/**
 * Connects this process to the demo that started it. Creates a file when the application is ready. Exits when the standard input
 * closes, so that the process does not outlive the demo.
 */
@Component
@ConditionalOnProperty("sample.ready-file")
class ParentProcess {
    private static final Logger LOG = LoggerFactory.getLogger(ParentProcess.class);

    private final ConfigurableApplicationContext context;
    private final Path readyFile;

    ParentProcess(ConfigurableApplicationContext context, @Value("${sample.ready-file}") String readyFile) {
        this.context = context;
        this.readyFile = Path.of(readyFile);
    }

    @EventListener(ApplicationReadyEvent.class)
    void onReady() throws IOException {
        Thread reader = new Thread(this::awaitEnd, "parent-process");
        reader.setDaemon(true);
        reader.start();
        Files.createFile(readyFile);
    }

    private void awaitEnd() {
        try {
            while (System.in.read() >= 0) {
                LOG.debug("Ignoring a byte on the standard input");
            }
        } catch (IOException e) {
            LOG.warn("Cannot read the standard input; exiting", e);
        }
        System.exit(SpringApplication.exit(context));
    }
}
