package io.leasehold.jdbc;

import org.junit.jupiter.api.Tag;

@Tag("servers")
class Mysql8ContractsTest extends DatabaseContracts {
    Mysql8ContractsTest() {
        super(TestDatabase.MYSQL_8);
    }
}
