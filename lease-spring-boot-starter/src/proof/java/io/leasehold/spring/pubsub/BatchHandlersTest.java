package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.leasehold.mongodb.MongoReplicaSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.data.mongodb.core.CollectionOptions;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.query.Criteria;
import org.springframework.data.mongodb.core.validation.Validator;
import org.springframework.data.mongodb.repository.MongoRepository;
import org.springframework.data.mongodb.repository.support.MongoRepositoryFactory;
import org.springframework.util.function.ThrowingConsumer;
import reactor.core.publisher.Flux;

/** The handlers that pubsub.md warns of, each with its remedy. */
@NullMarked
class BatchHandlersTest extends BatchFixture {
    record Order(@Nullable String id, int number) {}

    interface Orders extends MongoRepository<Order, String> {}

    @ParameterizedTest
    @CsvSource({"false, '[0, 1, 1, 3]'", "true, '[0, 1, 3]'"})
    void mongoDbStoresARetryAgainUnlessTheIdIsFromTheMessage(boolean idFromMessage, String stored) {
        try (MongoClient client = MongoReplicaSet.shared().newClient()) {
            MongoTemplate mongo = new MongoTemplate(client, MongoReplicaSet.newDatabase());
            Validator noNegatives = Validator.criteria(Criteria.where("number").gte(0));
            mongo.createCollection(Order.class, CollectionOptions.empty().validator(noNegatives));
            Orders orders = new MongoRepositoryFactory(mongo).getRepository(Orders.class);
            duringCall = numbers -> orders.saveAll(numbers.stream()
                    .map(number -> new Order(idFromMessage ? number.toString() : null, number))
                    .toList());
            startBlocked();
            send(1, -2, 3);
            proceed.release();

            assertReplies("ack", "ack", "nack", "ack");
            assertThat(orders.findAll().stream().map(Order::number).sorted().toList())
                    .hasToString(stored);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, []", "true, [[1]]"})
    void aReactiveHandlerOnlyWorksIfItBlocks(boolean blocks, String stored) {
        ThrowingConsumer<List<Integer>> handler =
                blocks ? numbers -> saveAll(numbers).blockLast() : this::saveAll;
        start(PubSubListenerContainer.forBatches(pubSub.template, "orders", Integer.class, 3, handler));
        send(1);

        assertReplies("ack");
        assertThat(calls).hasToString(stored);
    }

    private Flux<Integer> saveAll(List<Integer> numbers) {
        return Flux.fromIterable(numbers).doOnComplete(() -> calls.add(numbers));
    }
}
