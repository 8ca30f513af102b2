package io.leasehold.sample;

import io.leasehold.sample.demo.Demo;
import java.util.Arrays;
import org.springframework.boot.artemis.autoconfigure.ArtemisAutoConfiguration;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.scheduling.annotation.EnableScheduling;

/** The sample. Its first argument is the role to play, and becomes the Spring profile. */
@SpringBootApplication
@EnableScheduling
public class SampleApplication {
    private static final String USAGE = """
            Usage: java -jar sample-app.jar ROLE [options]
              demo                         starts the other roles, injects faults, and prints the results
              backend, publisher, replica, feeds, pubsub, salesforce
                                           one process; options are Spring Boot's, such as --lease.ttl=10s
            """;

    /** Called by Spring. */
    protected SampleApplication() {}

    /**
     * Starts the sample in the given role.
     *
     * @param args the role, then its options
     */
    public static void main(String[] args) {
        String role = args.length == 0 ? "" : args[0];
        String[] options = args.length == 0 ? args : Arrays.copyOfRange(args, 1, args.length);
        switch (role) {
            case "demo" -> System.exit(Demo.run(options, SampleApplication.class, System.out));
            case "backend", "publisher", "replica", "feeds", "salesforce", "faulty-files" ->
                new SpringApplicationBuilder(SampleApplication.class)
                        .profiles(role)
                        .run(options);
            case "pubsub" -> pubSub().run(options);
            default -> {
                System.err.print(USAGE);
                System.exit(2);
            }
        }
    }

    /** Has its own {@code application.yml}, and turns off the libraries that only the other roles need. */
    static SpringApplicationBuilder pubSub() {
        return new SpringApplicationBuilder(SampleApplication.class)
                .profiles("pubsub")
                .properties(
                        "spring.config.location=classpath:/pubsub/",
                        "spring.autoconfigure.exclude[0]=" + DataSourceAutoConfiguration.class.getName(),
                        "spring.autoconfigure.exclude[1]=" + ArtemisAutoConfiguration.class.getName(),
                        "spring.autoconfigure.exclude[2]=" + DataRedisAutoConfiguration.class.getName());
    }
}
