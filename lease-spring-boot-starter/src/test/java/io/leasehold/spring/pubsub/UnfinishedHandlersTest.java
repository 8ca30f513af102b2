package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Named.named;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.function.ThrowingConsumer;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A handler that returns before its work is done is refused, and its nearest healthy neighbours start. */
@NullMarked
@SuppressWarnings({"FutureReturnValueIgnored", "ReturnValueIgnored", "CheckReturnValue"})
class UnfinishedHandlersTest {
    private static final Logger LOG = LoggerFactory.getLogger(UnfinishedHandlersTest.class);
    private static final String NEVER = "acknowledged and never handled";
    private static final String EARLY = "acknowledged before they are handled";

    private final MockPubSub pubSub = new MockPubSub();

    interface Form extends BiFunction<PubSubTemplate, Orders, PubSubListenerContainer> {}

    static Stream<Arguments> unfinished() {
        Executor pool = Runnable::run;
        return Stream.of(
                refused("save", NEVER, ".block()", (t, orders) -> of(t, orders::saveLazily)),
                refused("a lambda", NEVER, ".block()", (t, orders) -> of(t, text -> orders.saveLazily(text))),
                refused(
                        "raw messages",
                        NEVER,
                        ".block()",
                        (t, orders) -> new PubSubListenerContainer(
                                t, "orders", message -> orders.saveLazily(message.getMessageId()))),
                refused(
                        "a reader",
                        NEVER,
                        ".block()",
                        (t, orders) -> new PubSubListenerContainer(
                                t, "orders", message -> message.getMessageId(), orders::saveLazily)),
                refused(
                        "saveAll",
                        NEVER,
                        ".blockLast()",
                        (t, orders) -> PubSubListenerContainer.forBatches(
                                t, "orders", String.class, 10, orders::saveAllLazily)),
                refused(
                        "saveAll with a reader",
                        NEVER,
                        ".blockLast()",
                        (t, orders) -> PubSubListenerContainer.forBatches(
                                t, "orders", message -> message.getMessageId(), 10, orders::saveAllLazily)),
                refused(
                        "beside other work",
                        NEVER,
                        ".block()",
                        (t, orders) -> of(t, text -> {
                            orders.save(text);
                            orders.saveLazily(text);
                        })),
                refused(
                        "forEach",
                        NEVER,
                        ".block()",
                        (t, orders) -> of(t, text -> List.of(text).forEach(orders::saveLazily))),
                refused(
                        "a class",
                        NEVER,
                        ".block()",
                        (t, orders) -> of(t, new PubSubListenerContainer.Handler<>() {
                            private static final long serialVersionUID = 1L;

                            @Override
                            public void acceptWithException(String text) {
                                orders.saveLazily(text);
                            }
                        })),
                refused("in a service", NEVER, ".block()", (t, orders) -> of(t, orders::forgetToBlock)),
                refused(
                        "subscribe",
                        EARLY,
                        "instead of subscribing",
                        (t, orders) -> of(t, text -> orders.saveLazily(text).subscribe())),
                refused(
                        "subscribe after a conversion",
                        EARLY,
                        "instead of subscribing",
                        (t, orders) -> of(
                                t,
                                text -> orders.saveLazily(Row.of(text).getText())
                                        .subscribe())),
                refused(
                        "@Async after a conversion",
                        EARLY,
                        "Remove @Async",
                        (t, orders) ->
                                of(t, text -> orders.saveLater(Row.of(text).getText()))),
                refused("@Async", EARLY, "Remove @Async", (t, orders) -> of(t, orders::saveLater)),
                refused(
                        "@Async and a log",
                        EARLY,
                        "Remove @Async",
                        (t, orders) -> of(t, text -> {
                            LOG.debug("Got {} characters", text.length());
                            orders.saveLater(text);
                        })),
                refused("@Async behind an interface", EARLY, "Remove @Async", (t, orders) -> {
                    Later later = orders;
                    return of(t, later::saveLater);
                }),
                refused("a future", EARLY, ".join()", (t, orders) -> of(t, orders::publish)),
                refused(
                        "a chain of futures",
                        EARLY,
                        ".join()",
                        (t, orders) -> of(t, text -> orders.publish(text).thenAccept(orders::save))),
                refused(
                        "an executor",
                        EARLY,
                        "Do the work in the handler",
                        (t, orders) -> of(t, text -> pool.execute(() -> orders.save(text)))));
    }

    static Stream<Arguments> finished() {
        return Stream.of(
                accepted(
                        "block",
                        (t, orders) -> of(t, text -> orders.saveLazily(text).block())),
                accepted(
                        "a variable that blocks",
                        (t, orders) -> of(t, text -> {
                            Mono<String> saving = orders.saveLazily(text);
                            saving.block();
                        })),
                accepted(
                        "join",
                        (t, orders) -> of(t, text -> orders.publish(text).join())),
                accepted(
                        "get", (t, orders) -> of(t, text -> orders.publish(text).get())),
                accepted(
                        "a callback and join",
                        (t, orders) -> of(t, text -> {
                            CompletableFuture<String> published = orders.publish(text);
                            published.thenRun(() -> LOG.debug("Published"));
                            published.join();
                        })),
                accepted("a bean's own @Async method", (t, orders) -> of(t, orders::saveThroughOwnAsyncMethod)),
                accepted("the future of a notification", (t, orders) -> of(t, orders::saveAndNotify)),
                accepted(
                        "a future of Netty",
                        (t, orders) -> of(
                                t,
                                text -> ImmediateEventExecutor.INSTANCE
                                        .submit(() -> orders.save(text))
                                        .sync())),
                accepted("a result as JPA's", (t, orders) -> of(t, orders::save)),
                accepted(
                        "save, then notify",
                        (t, orders) -> of(t, text -> {
                            orders.save(text);
                            orders.notifyLater(text);
                        })),
                accepted("notify of the result", (t, orders) -> of(t, text -> orders.notifyLater(orders.save(text)))),
                accepted("an overridden method", (t, orders) -> {
                    Row store = new Row() {
                        @Override
                        String keep(String kept) {
                            return orders.save(kept);
                        }
                    };
                    return of(t, text -> orders.notifyLater(store.keep(text)));
                }),
                accepted("a transaction that waits", (t, orders) -> of(t, orders::publishInTransaction)),
                accepted(
                        "a builder that is a Publisher",
                        (t, orders) -> of(t, text -> {
                            orders.query();
                            orders.save(text);
                        })),
                accepted("a ThrowingConsumer", (t, orders) -> {
                    ThrowingConsumer<String> handler = orders::save;
                    return new PubSubListenerContainer(t, "orders", String.class, handler);
                }));
    }

    private static Arguments refused(String name, String harm, String remedy, Form form) {
        return Arguments.of(named(name, form), harm, remedy);
    }

    private static Arguments accepted(String name, Form form) {
        return Arguments.of(named(name, form));
    }

    private static PubSubListenerContainer of(
            PubSubTemplate template, PubSubListenerContainer.Handler<String> handler) {
        return new PubSubListenerContainer(template, "orders", String.class, handler);
    }

    @ParameterizedTest
    @MethodSource("unfinished")
    void aHandlerThatLeavesItsWorkUndoneIsRefused(Form form, String harm, String remedy) {
        application(form).withUserConfiguration(WithAsync.class).run(context -> {
            assertThat(context)
                    .getFailure()
                    .rootCause()
                    .hasMessageContainingAll("PubSubListenerContainer 'listener'", harm, remedy);
            assertThat(pubSub.open()).isEmpty();
        });
    }

    @ParameterizedTest
    @MethodSource("finished")
    void aHandlerThatFinishesItsWorkStarts(Form form) {
        assertStores(application(form).withUserConfiguration(WithAsync.class));
    }

    @Test
    void asyncHasNoEffectUnlessItIsEnabled() {
        assertStores(application((t, orders) -> of(t, orders::saveLater)));
    }

    @Test
    void theHandlerIsRefusedWithoutALeaseToo() {
        application((t, orders) -> of(t, orders::saveLazily))
                .withPropertyValues("lease.enabled=false")
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(NEVER));
    }

    private void assertStores(ApplicationContextRunner application) {
        application.run(context -> {
            await().until(() -> pubSub.open().contains("orders"));

            assertThat(pubSub.deliver("orders", "book")).isEqualTo("ack");
            assertThat(context.getBean(Orders.class).stored()).containsExactly("book");
        });
    }

    private ApplicationContextRunner application(Form form) {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues(Replica.properties())
                .withBean(LeaseStore.class, MemoryStores::lease)
                .withBean(Orders.class)
                .withInitializer(context -> ((GenericApplicationContext) context)
                        .registerBean(
                                "listener",
                                PubSubListenerContainer.class,
                                () -> form.apply(pubSub.template, context.getBean(Orders.class))));
    }

    @EnableAsync(proxyTargetClass = true)
    static class WithAsync {}

    static class Row {
        private String text = "";

        static Row of(String text) {
            Row row = new Row();
            row.setText(text.trim());
            return row;
        }

        String keep(String kept) {
            return kept;
        }

        void setText(String text) {
            this.text = text;
        }

        String getText() {
            return text;
        }
    }

    interface Later {
        void saveLater(String text);
    }

    interface Query extends Publisher<String> {}

    static class Orders implements Later {
        private final List<String> stored = new CopyOnWriteArrayList<>();

        List<String> stored() {
            return stored;
        }

        String save(String text) {
            stored.add(text);
            return text;
        }

        Mono<String> saveLazily(String text) {
            return Mono.fromCallable(() -> save(text));
        }

        Flux<String> saveAllLazily(Iterable<String> texts) {
            return Flux.fromIterable(texts).map(this::save);
        }

        void forgetToBlock(String text) {
            saveLazily(tidy(text));
        }

        private String tidy(String text) {
            return text.trim();
        }

        void saveThroughOwnAsyncMethod(String text) {
            saveLater(text);
        }

        CompletableFuture<String> saveAndNotify(String text) {
            save(text);
            return new CompletableFuture<>();
        }

        @Async
        @Override
        public void saveLater(String text) {
            save(text);
        }

        @Async
        void notifyLater(String text) {}

        CompletableFuture<String> publish(String text) {
            return CompletableFuture.completedFuture(save(text));
        }

        @Transactional
        void publishInTransaction(String text) {
            publish(text);
        }

        Query query() {
            return subscriber -> {};
        }
    }
}
