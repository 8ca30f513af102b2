package io.leasehold.mutants;

class FileMutantsTest extends MutantsContract {
    FileMutantsTest() {
        super(FileMutants.all());
    }
}
