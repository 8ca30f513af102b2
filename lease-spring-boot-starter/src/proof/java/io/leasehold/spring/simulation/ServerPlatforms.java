package io.leasehold.spring.simulation;

import com.mongodb.MongoException;
import com.mongodb.MongoSocketReadException;
import com.mongodb.ServerAddress;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import io.agroal.api.AgroalDataSource;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.spring.simulation.Platform.Guarantee;
import io.leasehold.spring.simulation.Platform.Rows;
import io.leasehold.spring.simulation.Platform.Sql;
import io.leasehold.spring.transaction.Database;
import io.leasehold.spring.transaction.Jta;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.bson.Document;
import org.hibernate.engine.transaction.jta.platform.internal.NoJtaPlatform;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The platforms that need a server. */
final class ServerPlatforms {
    static final Platform POSTGRESQL =
            fenced("POSTGRESQL", () -> new Sql(create(Database.POSTGRESQL)).withJdbcTransactions());
    static final Platform MARIADB = fenced("MARIADB", () -> new Sql(create(Database.MARIADB)).withJdbcTransactions());
    static final Platform JPA =
            fenced("POSTGRESQL_JPA", () -> new Sql(create(Database.POSTGRESQL)).with(ServerPlatforms::useJpa));
    static final Platform JTA = fenced("MARIADB_JTA", () -> {
        AgroalDataSource pool = Jta.xaPool(create(Database.MARIADB));
        return new Sql(pool, () -> pool.flush(AgroalDataSource.FlushMode.GRACEFUL), pool::close)
                .with(ServerPlatforms::useJta);
    });
    static final Platform MONGODB = fenced("MONGODB", Mongo::new);
    static final List<Platform> ALL = List.of(POSTGRESQL, MARIADB, JPA, JTA, MONGODB);

    private ServerPlatforms() {}

    @Entity
    @Table(name = "work_rows")
    static class Row {
        @Id
        String text = "";
    }

    private static Platform fenced(String name, Supplier<Platform.Storage> storages) {
        return new Platform(name, Guarantee.FENCED, storages);
    }

    private static String create(Database server) {
        try {
            return server.create();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void useJpa(GenericApplicationContext context, Link link) {
        useEntities(context, () -> {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(context.getBean(DataSource.class));
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Row.class.getName()));
            // Hibernate would find Narayana on the class path, and start it with its default settings.
            factory.setJpaPropertyMap(Map.of("hibernate.transaction.jta.platform", NoJtaPlatform.INSTANCE));
            return factory;
        });
        context.registerBean(
                JpaTransactionManager.class,
                () -> new JpaTransactionManager(context.getBean(EntityManagerFactory.class)));
    }

    private static void useJta(GenericApplicationContext context, Link link) {
        useEntities(context, () -> Jta.hibernate(context.getBean(DataSource.class), Row.class));
        context.registerBean(JtaTransactionManager.class, Jta::transactionManager);
    }

    /** Hibernate writes an entity only when the transaction commits. */
    private static void useEntities(
            GenericApplicationContext context, Supplier<LocalContainerEntityManagerFactoryBean> factory) {
        context.registerBean(LocalContainerEntityManagerFactoryBean.class, factory);
        context.registerBean("entities", Rows.class, () -> {
            EntityManager entities =
                    SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
            Rows byJdbc = context.getBean("rows", Rows.class);
            return text -> {
                if (TransactionSynchronizationManager.isActualTransactionActive() && !text.endsWith("begin")) {
                    Row row = new Row();
                    row.text = text;
                    entities.persist(row);
                } else {
                    byJdbc.add(text);
                }
            };
        });
    }

    private static final class Mongo implements Platform.Storage {
        private final MongoClient client = MongoReplicaSet.shared().newClient();
        private final String name = MongoReplicaSet.newDatabase();

        Mongo() {
            MongoReplicaSet.shared().flushJournalOften();
            client.getDatabase(name).createCollection("rows");
        }

        @Override
        public void connect(GenericApplicationContext context, Link link) {
            link.failWith(() -> {
                MongoException lost = new MongoSocketReadException("The connection is lost", new ServerAddress());
                // As the driver does for a statement in a transaction.
                if (TransactionSynchronizationManager.isActualTransactionActive()) {
                    lost.addLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL);
                }
                return lost;
            });
            MongoClient linked = link.to(MongoClient.class, client);
            MongoDatabaseFactory factory = new SimpleMongoClientDatabaseFactory(linked, name);
            MongoTemplate template = new MongoTemplate(factory);
            context.getBeanFactory().registerSingleton("client", linked);
            context.registerBean(MongoDatabaseFactory.class, () -> factory);
            context.registerBean(MongoTransactionManager.class, () -> new MongoTransactionManager(factory));
            // Spring Data adds no session to the calls of a collection that is a proxy.
            context.registerBean(
                    Rows.class,
                    () -> text -> template.executeCommand(
                            new Document("insert", "rows").append("documents", List.of(new Document("text", text)))));
            TestPropertyValues.of("lease.store=mongodb").applyTo(context);
        }

        @Override
        public List<String> committed(String prefix) {
            MongoCollection<Document> rows = client.getDatabase(name).getCollection("rows");
            return rows.find(Filters.regex("text", "^" + Pattern.quote(prefix)))
                    .map(row -> row.getString("text"))
                    .into(new ArrayList<>());
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
