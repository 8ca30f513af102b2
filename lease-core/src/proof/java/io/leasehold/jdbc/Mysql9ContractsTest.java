package io.leasehold.jdbc;

import org.junit.jupiter.api.Tag;

@Tag("servers")
@Tag("full")
class Mysql9ContractsTest extends DatabaseContracts {
    Mysql9ContractsTest() {
        super(TestDatabase.MYSQL_9);
    }
}
