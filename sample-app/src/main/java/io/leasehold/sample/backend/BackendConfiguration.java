package io.leasehold.sample.backend;

import java.sql.SQLException;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.h2.tools.Server;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.artemis.autoconfigure.ArtemisConfigurationCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;

/** An embedded broker and an embedded database. Both accept only local connections, and persist nothing. */
@Configuration(proxyBeanMethods = false)
@Profile("backend")
class BackendConfiguration {

    /** The demo uses lazy initialization, and no bean depends on the two servers. */
    @Bean
    static LazyInitializationExcludeFilter eagerServers() {
        return LazyInitializationExcludeFilter.forBeanTypes(EmbeddedActiveMQ.class, Server.class);
    }

    @Bean
    ArtemisConfigurationCustomizer acceptLocalConnections(@Value("${sample.broker-port}") int port) {
        return configuration -> {
            try {
                configuration.addAcceptorConfiguration("loopback", "tcp://127.0.0.1:" + port);
            } catch (Exception e) {
                throw new IllegalStateException("The broker can't listen on port " + port, e);
            }
        };
    }

    @Bean(initMethod = "start", destroyMethod = "stop")
    Server database(@Value("${sample.database-port}") int port) throws SQLException {
        System.setProperty("h2.bindAddress", "127.0.0.1");
        return Server.createTcpServer("-tcpPort", Integer.toString(port), "-ifNotExists");
    }
}
