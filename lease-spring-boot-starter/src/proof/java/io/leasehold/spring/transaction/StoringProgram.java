package io.leasehold.spring.transaction;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import jakarta.persistence.Table;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/**
 * An application that stores the numbers 1, 2, 3 and so on while it leads, in three ways, each in a table of its own
 * and with a checkpoint of its own.
 */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableScheduling
@Import({StoringProgram.Jdbc.class, StoringProgram.Jpa.class, StoringProgram.Polling.class, StoringProgram.Driver.class
})
class StoringProgram {
    /** The tables, which are also the names of the checkpoints. */
    static final List<String> TABLES = List.of("by_jdbc", "by_jpa", "by_polling");

    private static final int BATCH = 5;

    /** The arguments are properties of Spring. */
    public static void main(String[] arguments) {
        new SpringApplicationBuilder(StoringProgram.class)
                .web(WebApplicationType.NONE)
                .run(arguments);
    }

    private static long next(LeaderState state, String name) {
        return state.get(name).map(Long::parseLong).orElse(0L) + 1;
    }

    /** A service with a transactional method that uses JDBC. */
    static class Jdbc {
        private final LeaderState state;
        private final JdbcClient jdbc;

        Jdbc(LeaderState state, JdbcClient jdbc) {
            this.state = state;
            this.jdbc = jdbc;
        }

        @Transactional
        public void store() {
            long number = next(state, "by_jdbc");
            jdbc.sql("insert into by_jdbc (number) values (?)").param(number).update();
            state.commit("by_jdbc", Long.toString(number));
        }
    }

    /** A row. */
    @Entity
    @Table(name = "by_jpa")
    static class Stored {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        private @Nullable Long id;

        private long number;

        /** Made by JPA. */
        protected Stored() {}

        Stored(long number) {
            this.number = number;
        }

        @Override
        public String toString() {
            return id + ": " + number;
        }
    }

    /** A service with a transactional method that uses JPA, which may write after the checkpoint. */
    static class Jpa {
        private final LeaderState state;

        @PersistenceContext
        private @Nullable EntityManager entities;

        Jpa(LeaderState state) {
            this.state = state;
        }

        @Transactional
        public void store() {
            long number = next(state, "by_jpa");
            state.commit("by_jpa", Long.toString(number));
            if (entities != null) {
                entities.persist(new Stored(number));
            }
        }
    }

    /** A scheduled method that is itself a transaction, of several rows. */
    static class Polling {
        private final LeaderState state;
        private final JdbcClient jdbc;

        Polling(LeaderState state, JdbcClient jdbc) {
            this.state = state;
            this.jdbc = jdbc;
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 5)
        @Transactional
        public void poll() {
            long first = next(state, "by_polling");
            for (long number = first; number < first + BATCH; number++) {
                jdbc.sql("insert into by_polling (number) values (?)")
                        .param(number)
                        .update();
                state.commit("by_polling", Long.toString(number));
            }
        }
    }

    /** Calls the services. */
    static class Driver {
        private final Jdbc jdbc;
        private final Jpa jpa;

        Driver(Jdbc jdbc, Jpa jpa) {
            this.jdbc = jdbc;
            this.jpa = jpa;
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 5)
        public void byJdbc() {
            jdbc.store();
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 5)
        public void byJpa() {
            jpa.store();
        }
    }
}
