package io.leasehold.mutants;

import io.leasehold.mutants.MutantSource.Edit;

/** The partitions with one rule taken out. */
record PartitionMutant(String name, Edit edit) {
    static PartitionMutant changed(String name, String file, String shipped, String changed) {
        return new PartitionMutant(name, new Edit("internal/partition/" + file, shipped, changed));
    }

    @Override
    public String toString() {
        return name;
    }
}
