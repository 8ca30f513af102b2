package io.leasehold.spring.transaction;

/** Why a transaction can't be fenced, and the remedy. */
enum NotFenced {
    NO_DATABASE(
            "the state is not in the transaction's database. For a new lease, set lease.store=jdbc or mongodb, and leave lease.state.* unset."
                    + NotFenced.IN_USE),
    IN_TEST("that is expected in a test, which keeps the state in memory"),
    OTHER_CLIENT(
            "the state is not in MongoDB, or the MongoTransactionManager uses another MongoClient. For a new lease, set lease.store=mongodb, leave lease.state.* unset, and use the primary MongoClient bean for both."
                    + NotFenced.IN_USE),
    OTHER_DATABASE(
            "the transaction's connection can't update the state table. Grant select and update on it, and name its current"
                    + " schema in lease.jdbc.state-table. If it is in another database, move it (lease.jdbc.data-source)."
                    + NotFenced.IN_USE),
    NO_CONNECTION(
            "the transaction manager exposes no JDBC connection. A state in a SQL database needs a JDBC, JPA or JTA transaction"),
    REACTIVE(
            "a reactive transaction, as with R2DBC, can't include the state. Commit a checkpoint only after the transaction"
                    + " has completed, and make its writes idempotent"),
    NOT_ENLISTED(
            "no connection to the state's database is known to take part in the JTA transaction. Make an XA DataSource on that"
                    + " database the primary one, with auto-commit enabled outside transactions"),
    NOT_SYNCHRONIZED(
            "the transaction manager doesn't synchronize its transactions with the thread, so checkpoints are written at"
                    + " once. To write them after the commit, call setTransactionSynchronization(SYNCHRONIZATION_ON_ACTUAL_TRANSACTION)"),
    ENCLOSED(
            "it runs within a transaction of another manager, which may write rows for the same work, so its checkpoint is written"
                    + " only when the outer transaction commits. Mark the outer transaction as readOnly, or end it first"),
    UNKNOWN_MANAGER(
            "no transaction manager of the application context began the transaction. Declare the manager as a bean"),
    NO_MANAGER(
            "there is no transaction manager bean. Declare a transaction manager for the state's database. For MongoDB, that is a"
                    + " MongoTransactionManager, which Spring Boot doesn't define"),
    NOT_INTERCEPTED("transaction management is not enabled for @Transactional. Add @EnableTransactionManagement"),
    ROUTED("the DataSource may route to another database. Only transactions that reach the state's table are fenced"),
    UNJOINED_TEMPLATE(
            "a MongoTemplate writes outside the transaction. Create each template on the manager's MongoDatabaseFactory"),
    STANDALONE(
            "MongoDB is a standalone server, so every transaction fails. Transactions need a replica set, which may have a single"
                    + " member. Start mongod with --replSet, and run rs.initiate()");

    /** No instance can detect most changes of a lease's store. */
    private static final String IN_USE =
            " For a lease in use, follow lease-core/docs/recovery.md: a rolling update can have two leaders";

    private final String reason;

    NotFenced(String reason) {
        this.reason = reason;
    }

    String reason() {
        return reason;
    }
}
