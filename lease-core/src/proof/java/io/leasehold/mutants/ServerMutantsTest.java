package io.leasehold.mutants;

class ServerMutantsTest extends MutantsContract {
    ServerMutantsTest() {
        super(ServerMutants.all());
    }
}
