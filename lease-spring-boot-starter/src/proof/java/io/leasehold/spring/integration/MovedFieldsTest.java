package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.redis.GuardedStreamMessageListenerContainer;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.SetupOutcome;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import jakarta.jms.Session;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.FieldInstruction;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.NativeDetector;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.stream.ReadOffset;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.file.dsl.Files;
import org.springframework.integration.ip.dsl.Tcp;
import org.springframework.integration.ip.tcp.connection.TcpNetClientConnectionFactory;
import org.springframework.integration.jdbc.inbound.JdbcPollingChannelAdapter;
import org.springframework.integration.mail.inbound.ImapIdleChannelAdapter;
import org.springframework.integration.mail.inbound.ImapMailReceiver;
import org.springframework.integration.sftp.dsl.Sftp;
import org.springframework.integration.sftp.session.DefaultSftpSessionFactory;
import org.springframework.integration.store.MessageGroupQueue;
import org.springframework.integration.store.SimpleMessageStore;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jms.connection.SingleConnectionFactory;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.messaging.support.GenericMessage;

/** Starts applications on libraries in which a private field has another name. No source is started. */
@NullMarked
class MovedFieldsTest {
    private static final String RENAMED = "renamed";

    @ParameterizedTest
    @CsvSource({
        "DIRECTORY, FileReadingMessageSource, toBeReceived",
        "DIRECTORY, FileReadingMessageSource$DirFile, file",
        "DIRECTORY, DefaultDirectoryScanner, filter",
        "DOWNLOADS, AbstractInboundFileSynchronizer, fetchCache",
        "DOWNLOADS, AbstractInboundFileSynchronizingMessageSource, fileSource",
        "TABLE, JdbcPollingChannelAdapter, jdbcOperations",
        "IMAP_IDLE, ImapIdleChannelAdapter, mailReceiver",
        "SOCKET, TcpReceivingChannelAdapter, isClientMode",
        "QUEUE, MessageGroupQueue, messageGroupStore",
        "JMS, AbstractPollingMessageListenerContainer, transactionManager",
        "REDIS_GROUP, StreamPollTask, readFunction"
    })
    void aSetUpThatNeedsAMovedFieldIsRefused(SetUp setUp, String type, String field) throws Exception {
        Library library = new Library(type, field, false);

        assertThat(library.problemsOf(setUp))
                .singleElement()
                .asString()
                .contains("This version of", field, "Spring Boot 3.5 to 4.2");
        assertThat(library.problemsOf(SetUp.SUPPLIER)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "TRANSACTED_JMS, AbstractPollingMessageListenerContainer, transactionManager",
        "REDIS_WITHOUT_GROUP, StreamPollTask, readFunction"
    })
    void aSetUpThatIsSafeWithoutTheFieldStarts(SetUp setUp, String type, String field) throws Exception {
        assertThat(new Library(type, field, false).problemsOf(setUp)).isEmpty();
    }

    /** The fields with JMS's transaction manager and a table's update are null. */
    @ParameterizedTest
    @CsvSource({"DIRECTORY", "DOWNLOADS", "TABLE", "JMS", "REDIS_GROUP"})
    void theTestedVersionsStart(SetUp setUp) {
        assertThat(setUp.get()).isEmpty();
    }

    @Test
    void aNativeImageStartsAlthoughItHidesAField() throws Exception {
        assertThat(new Library("FileReadingMessageSource", "scanEachPoll", true).problemsOf(SetUp.DIRECTORY))
                .isEmpty();
    }

    /** Each returns its problems. */
    @SuppressWarnings("ImmutableEnumChecker")
    public enum SetUp implements Supplier<List<String>> {
        SUPPLIER(() -> polling(() -> new GenericMessage<>("order"))),
        DIRECTORY(() -> polling(Files.inboundAdapter(new File("target")).getObject())),
        DOWNLOADS(() -> polling(Sftp.inboundAdapter(new DefaultSftpSessionFactory())
                .remoteDirectory("orders")
                .localDirectory(new File("target"))
                .getObject())),
        TABLE(() -> polling(new JdbcPollingChannelAdapter(new SimpleDriverDataSource(), "select 1"))),
        IMAP_IDLE(() -> Flows.of(
                () -> IntegrationFlow.from(new ImapIdleChannelAdapter(new ImapMailReceiver("imap://mail.invalid")))
                        .nullChannel())),
        SOCKET(() -> Flows.of(
                () -> IntegrationFlow.from(Tcp.inboundAdapter(new TcpNetClientConnectionFactory("feed.invalid", 1))
                                .clientMode(true))
                        .nullChannel())),
        QUEUE(() -> Flows.of(() -> IntegrationFlow.from(new MessageProducerSupport() {})
                .channel(new QueueChannel(new MessageGroupQueue(new SimpleMessageStore(), "orders")))
                .get())),
        JMS(() -> jms(false)),
        TRANSACTED_JMS(() -> jms(true)),
        REDIS_GROUP(() -> redis(true)),
        REDIS_WITHOUT_GROUP(() -> redis(false));

        private final Supplier<Consumer<GenericApplicationContext>> beans;

        SetUp(Supplier<Consumer<GenericApplicationContext>> beans) {
            this.beans = beans;
        }

        @Override
        public List<String> get() {
            return SetupOutcome.problemsOf(new ApplicationContextRunner()
                    .withConfiguration(StarterAutoConfigurations.all())
                    .withPropertyValues(Replica.properties())
                    .withPropertyValues("lease.listeners=*")
                    .withBean(LeaseStore.class, MemoryStores::lease)
                    .withInitializer(context -> beans.get().accept((GenericApplicationContext) context)));
        }

        private static Consumer<GenericApplicationContext> polling(MessageSource<?> source) {
            return Flows.polling(source, Pollers.fixedDelay(1000), item -> {});
        }

        private static Consumer<GenericApplicationContext> jms(boolean transacted) {
            var container = new DefaultMessageListenerContainer();
            container.setConnectionFactory(new SingleConnectionFactory());
            container.setDestinationName("orders");
            container.setSessionAcknowledgeMode(Session.CLIENT_ACKNOWLEDGE);
            container.setSessionTransacted(transacted);
            return context -> context.registerBean("orders", DefaultMessageListenerContainer.class, () -> container);
        }

        private static Consumer<GenericApplicationContext> redis(boolean hasGroup) {
            var container = GuardedStreamMessageListenerContainer.of(
                    StreamMessageListenerContainer.create(new LettuceConnectionFactory("redis.invalid", 1)));
            if (hasGroup) {
                container.receive(
                        org.springframework.data.redis.connection.stream.Consumer.from("shop", "one"),
                        StreamOffset.create("orders", ReadOffset.lastConsumed()),
                        entry -> {});
            } else {
                container.receive(StreamOffset.latest("orders"), entry -> {});
            }
            return context -> context.registerBean("orders", StreamMessageListenerContainer.class, () -> container);
        }
    }

    /** Loads the starter and the libraries again, and renames one field. */
    private static final class Library extends ClassLoader {
        private static final List<String> RELOADED = List.of(
                "io.leasehold.",
                "org.springframework.integration.",
                "org.springframework.data.redis.",
                "org.springframework.jms.",
                "org.springframework.cloud.stream.",
                "com.google.cloud.spring.");

        private final String type;
        private final String field;
        private final boolean isNative;

        Library(String type, String field, boolean isNative) {
            super(MovedFieldsTest.class.getClassLoader());
            this.type = "/" + type;
            this.field = field;
            this.isNative = isNative;
        }

        @SuppressWarnings("unchecked")
        List<String> problemsOf(SetUp setUp) throws ReflectiveOperationException {
            ClassLoader before = Thread.currentThread().getContextClassLoader();
            Thread.currentThread().setContextClassLoader(this);
            try {
                Object copy =
                        loadClass(SetUp.class.getName()).getField(setUp.name()).get(null);
                return ((Supplier<List<String>>) copy).get();
            } finally {
                Thread.currentThread().setContextClassLoader(before);
            }
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            boolean isDetector = isNative && name.equals(NativeDetector.class.getName());
            if (!isDetector && RELOADED.stream().noneMatch(name::startsWith)) {
                return super.loadClass(name, resolve);
            }
            synchronized (getClassLoadingLock(name)) {
                Class<?> loaded = findLoadedClass(name);
                if (loaded != null) {
                    return loaded;
                }
                String path = name.replace('.', '/');
                try (InputStream file = getResourceAsStream(path + ".class")) {
                    if (file == null) {
                        throw new ClassNotFoundException(name);
                    }
                    byte[] bytes = file.readAllBytes();
                    if (isDetector || outerOf(path).endsWith(outerOf(type))) {
                        ClassFile files = ClassFile.of();
                        bytes = files.transformClass(files.parse(bytes), isDetector ? alwaysNative() : renaming(path));
                    }
                    return defineClass(name, bytes, 0, bytes.length);
                } catch (IOException e) {
                    throw new ClassNotFoundException(name, e);
                }
            }
        }

        private static String outerOf(String path) {
            return path.replaceAll("\\$.*", "");
        }

        private ClassTransform renaming(String path) {
            ClassTransform declaration = (builder, element) -> {
                if (path.endsWith(type)
                        && element instanceof FieldModel old
                        && old.fieldName().equalsString(field)) {
                    builder.withField(
                            RENAMED, old.fieldTypeSymbol(), old.flags().flagsMask());
                } else {
                    builder.with(element);
                }
            };
            return declaration.andThen(ClassTransform.transformingMethodBodies((code, element) -> {
                if (element instanceof FieldInstruction access
                        && access.name().equalsString(field)
                        && access.owner().asInternalName().endsWith(type)) {
                    code.fieldAccess(access.opcode(), access.owner().asSymbol(), RENAMED, access.typeSymbol());
                } else {
                    code.with(element);
                }
            }));
        }

        private static ClassTransform alwaysNative() {
            return (builder, element) -> {
                if (element instanceof MethodModel method && method.methodName().equalsString("inNativeImage")) {
                    builder.withMethodBody(
                            method.methodName(),
                            method.methodType(),
                            method.flags().flagsMask(),
                            code -> code.iconst_1().ireturn());
                } else {
                    builder.with(element);
                }
            };
        }
    }
}
