package io.leasehold.spring.parity;

import io.leasehold.faults.Ports;
import java.io.IOException;
import java.math.BigInteger;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.function.ThrowingConsumer;

/** What ordinary jobs and listeners do. None of it knows Leasehold. */
@NullMarked
@SuppressWarnings("ImmutableEnumChecker")
enum Body {
    MAILS_AFTER_THE_COMMIT(shop -> {
        shop.events().publishEvent((Runnable) () -> shop.mails().add("committed"));
        shop.insert(1);
    }),
    THROWS_UNCHECKED(shop -> {
        shop.insert(1);
        throw new IllegalStateException("Rejected");
    }),
    THROWS_CHECKED(shop -> {
        shop.insert(1);
        throw new IOException("Rejected");
    }),
    PASSES_ON_FROM_A_SERVICE(shop -> shop.services().required(() -> {
        shop.insert(1);
        throw new IOException("Rejected");
    })),
    CATCHES_FROM_A_SERVICE(shop -> shop.storeEach(shop.services()::required)),
    CATCHES_FROM_A_SAVEPOINT(shop -> shop.storeEach(shop.services()::nested)),
    CATCHES_FROM_A_NEW_TRANSACTION(shop -> shop.storeEach(shop.services()::requiresNew)),
    CATCHES_FROM_A_SERVICE_WITHOUT_TRANSACTION(shop -> shop.storeEach(shop.services()::onlyLeader)),
    CATCHES_WITHIN_A_PLAIN_SERVICE(
            shop -> shop.services().onlyTransactional(() -> shop.storeEach(shop.services()::required))),
    IS_REFUSED_BY_ANOTHER_DATABASE(shop -> {
        shop.insert(1);
        new JdbcTemplate(new DriverManagerDataSource(Unreachable.URL)).execute("select 1");
    }),
    STORES_A_VALUE_THAT_IS_TOO_LARGE(shop ->
            shop.jdbc().update("insert into orders values (1, ?)", new BigInteger(60_000, new Random(1)).toString(36))),
    /** On PostgreSQL, the constraint is deferred to the commit. */
    VIOLATES_A_CONSTRAINT(shop -> shop.jdbc().update("insert into orders values (1, 'same'), (2, 'same')")),
    TRUNCATES_AND_CATCHES_A_DUPLICATE(shop -> {
        shop.jdbc().execute("truncate table orders");
        for (int number : List.of(1, 2, 3, 3)) {
            try {
                shop.insert(number);
            } catch (DuplicateKeyException e) {
                shop.mails().add("duplicate");
            }
        }
    });

    private static final class Unreachable {
        static final String URL = "jdbc:postgresql://127.0.0.1:" + Ports.reserve() + "/other";
    }

    final ThrowingConsumer<Shop> work;

    Body(ThrowingConsumer<Shop> work) {
        this.work = work;
    }
}
