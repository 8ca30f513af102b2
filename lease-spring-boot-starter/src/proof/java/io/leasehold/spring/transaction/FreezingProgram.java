package io.leasehold.spring.transaction;

import io.leasehold.faults.Signals;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.query.Criteria;
import org.springframework.data.mongodb.core.query.Query;
import org.springframework.data.mongodb.core.query.Update;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** Stores the numbers from 1 to {@link #LAST} in MongoDB, and stops its own process inside one of the transactions. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import(FreezingProgram.Work.class)
class FreezingProgram {
    static final int LAST = 10;
    static final int FROZEN = 5;
    static final String THAWED = "The thawed transaction has ended";

    enum Moment {
        BEFORE_THE_CHECKPOINT,
        BEFORE_THE_COMMIT,
        AFTER_THE_COMMIT
    }

    /** The arguments are properties of Spring. */
    public static void main(String[] arguments) {
        new SpringApplicationBuilder(FreezingProgram.class)
                .web(WebApplicationType.NONE)
                .run(arguments);
    }

    @Bean
    Freezer transactionManager(
            MongoDatabaseFactory factory, @Value("${moment}") Moment moment, @Value("${marker}") Path marker) {
        return new Freezer(factory, moment, marker);
    }

    /** Also run by the successor. */
    @EnableScheduling
    static class Work {
        private final LeaderState state;
        private final MongoTemplate mongo;
        private final MongoTransactionManager manager;

        Work(LeaderState state, MongoTemplate mongo, MongoTransactionManager manager) {
            this.state = state;
            this.mongo = mongo;
            this.manager = manager;
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 20)
        @Transactional
        public void store() {
            int number = state.get("last").map(Integer::parseInt).orElse(0) + 1;
            if (number <= LAST) {
                new MongoOrders(mongo).insert(number);
                // The successor needs the lock on this document.
                mongo.upsert(Query.query(Criteria.where("_id").is("total")), new Update().inc("count", 1), "totals");
                state.commit("last", Integer.toString(number));
                if (number == FROZEN && manager instanceof Freezer freezer) {
                    freezer.arm();
                }
            }
        }
    }

    @SuppressWarnings("serial")
    static final class Freezer extends MongoTransactionManager {
        private final Moment moment;
        private final Path marker;
        private boolean armed;

        Freezer(MongoDatabaseFactory factory, Moment moment, Path marker) {
            super(factory);
            this.moment = moment;
            this.marker = marker;
        }

        void arm() {
            armed = !Files.exists(marker);
            freezeIf(Moment.BEFORE_THE_CHECKPOINT);
        }

        @Override
        protected void doCommit(MongoTransactionObject transaction) throws Exception {
            freezeIf(Moment.BEFORE_THE_COMMIT);
            super.doCommit(transaction);
            freezeIf(Moment.AFTER_THE_COMMIT);
        }

        @Override
        protected void doCleanupAfterCompletion(Object transaction) {
            super.doCleanupAfterCompletion(transaction);
            if (armed && Files.exists(marker)) {
                System.out.println(THAWED);
            }
            armed = false;
        }

        private void freezeIf(Moment now) {
            if (armed && now == moment) {
                try {
                    Files.createFile(marker);
                    Signals.send("STOP", ProcessHandle.current().pid());
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }
}
