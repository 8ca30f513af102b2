package io.leasehold.spring.transaction;

import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.manual.NumberFeed;
import java.net.URI;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.simple.JdbcClient;

/** An application whose leader stores the numbers of the {@link NumberFeed} that the property {@code feed} names. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
class StreamingProgram {
    static final String TABLE = "by_stream";

    /** The arguments are properties of Spring. */
    public static void main(String[] arguments) {
        new SpringApplicationBuilder(StreamingProgram.class)
                .web(WebApplicationType.NONE)
                .run(arguments);
    }

    @Bean
    LeaderStream numbers(@Value("${feed}") URI feed, JdbcClient jdbc) {
        return NumberFeed.reader(
                feed,
                number -> jdbc.sql("insert into " + TABLE + " (number) values (?)")
                        .param(number)
                        .update());
    }
}
