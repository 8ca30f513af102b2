package io.leasehold.mutants;

class ElectionMutantsTest extends MutantsContract {
    ElectionMutantsTest() {
        super(ElectionMutants.all());
    }
}
