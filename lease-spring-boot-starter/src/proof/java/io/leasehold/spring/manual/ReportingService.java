package io.leasehold.spring.manual;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.BootModules;
import io.leasehold.state.LeaderState;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** A service with a Pub/Sub listener, a job every five seconds and a long job. Each stores its work in one table. */
@NullMarked
@EnableAutoConfiguration
@EnableScheduling
class ReportingService {
    static final Page RECIPE = Manual.page("long-jobs.md");
    static final String TABLE =
            "create table done (id bigserial, work text, number bigint, at timestamptz default clock_timestamp())";

    /** The releases of the service on its way through the recipe. */
    enum Step {
        ONE_LEASE,
        LONG_RUNNING,
        TWO_LEASES,
        JOB_MOVED;

        boolean hasOneLease() {
            return this == ONE_LEASE || this == LONG_RUNNING;
        }
    }

    /** Takes the configuration from the manual. The caller adds the scheduler, Pub/Sub and the {@link ReportWriter}. */
    static SpringApplicationBuilder of(Step step, String store, Path directory, String database) {
        String yaml = (step.hasOneLease() ? Manual.readme() : RECIPE)
                .code("yaml", store + ":")
                .replace("/mnt/shared", directory.toString());
        ApplicationContextInitializer<GenericApplicationContext> release = context -> {
            context.getEnvironment().getPropertySources().addLast(Applications.properties(yaml));
            context.getEnvironment()
                    .getPropertySources()
                    .addFirst(
                            Applications.properties(Manual.page("operations.md").code("yaml", "UNRESTRICTED")));
            Class<?> job = switch (step) {
                case ONE_LEASE, TWO_LEASES -> ReportsOnOrders.class;
                case LONG_RUNNING -> NightlyReports.class;
                case JOB_MOVED -> Reports.class;
            };
            context.registerBean("reports", job);
            context.registerBean("orderReader", QuickJob.class);
            if (step.hasOneLease()) {
                context.registerAlias("leasehold.leaderState", "orders");
            }
        };
        return new SpringApplicationBuilder(ReportingService.class)
                .properties(
                        "spring.datasource.url=" + database,
                        "spring.datasource.hikari.minimum-idle=1",
                        "spring.main.banner-mode=off",
                        "server.port=0",
                        "lease.state.store=" + store,
                        "lease.detect-crashes=false",
                        BootModules.forActuator("jdbc", "transaction"))
                .initializers(release);
    }

    @Bean
    PubSubListenerContainer orderMessages(PubSubTemplate template, JdbcTemplate jdbc) {
        return new PubSubListenerContainer(
                template, "orders", Order.class, order -> insert(jdbc, "message", order.number()));
    }

    static String message(long number) {
        return "{\"number\": " + number + ", \"text\": \"tea\"}";
    }

    static void insert(JdbcTemplate jdbc, String work, long number) {
        jdbc.update("insert into done (work, number) values (?, ?)", work, number);
    }

    static List<Long> done(JdbcTemplate jdbc, String work) {
        return jdbc.query("select number from done where work = ? order by id", (row, index) -> row.getLong(1), work);
    }

    static class QuickJob {
        private final JdbcTemplate jdbc;
        private final LeaderState state;

        QuickJob(JdbcTemplate jdbc, @Qualifier("orders") LeaderState state) {
            this.jdbc = jdbc;
            this.state = state;
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 5000)
        @Transactional
        void readOrders() {
            long next = state.get("last", Long.class).orElse(0L) + 1;
            insert(jdbc, "quick", next);
            state.commitValue("last", next);
        }
    }

    static class ReportsOnOrders {
        private final Reports body;

        ReportsOnOrders(ReportWriter writer, @Qualifier("orders") LeaderState state) {
            body = new Reports(writer, state);
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        @Transactional
        void send() {
            body.send();
        }
    }
}
