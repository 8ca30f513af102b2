package io.leasehold.spring.transaction;

/** Why a transaction can't be fenced, and the remedy. */
enum NotFenced {
    NO_DATABASE("the state is not in a database. Move it to the transaction's database (lease.state.store=jdbc)"),
    OTHER_DATABASE(
            "the transaction's connection can't update the state table. Put the state into the transaction's database"
                    + " (lease.jdbc.data-source), name its schema in lease.jdbc.state-table, and grant select and update on it"),
    NO_CONNECTION(
            "the transaction manager exposes no JDBC connection. Only JDBC, JPA and JTA transactions can be fenced"),
    NOT_ENLISTED(
            "no connection to the state's database is known to take part in the JTA transaction. Make an XA DataSource on that"
                    + " database the primary one, with auto-commit enabled outside transactions"),
    NOT_SYNCHRONIZED(
            "the transaction manager doesn't synchronize its transactions with the thread, so checkpoints are written at"
                    + " once. To write them after the commit, call setTransactionSynchronization(SYNCHRONIZATION_ON_ACTUAL_TRANSACTION)"),
    UNKNOWN_MANAGER(
            "no transaction manager of the application context began the transaction. Declare the manager as a bean");

    private final String reason;

    NotFenced(String reason) {
        this.reason = reason;
    }

    String reason() {
        return reason;
    }
}
