package io.leasehold.mutants;

class DatabaseMutantsTest extends MutantsContract {
    DatabaseMutantsTest() {
        super(DatabaseMutants.all());
    }
}
