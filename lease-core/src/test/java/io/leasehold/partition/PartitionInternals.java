package io.leasehold.partition;

import io.leasehold.internal.partition.work.OwnedPartition;
import java.lang.reflect.Field;
import java.util.function.Function;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/** Gives the tests of other packages access to what this package hides from applications. */
public final class PartitionInternals {
    public static final Function<OwnedPartition, Partition> FACTORY = Partition::new;

    private static final Field OWNED = ReflectionSupport.findFields(
                    Partition.class, field -> field.getType() == OwnedPartition.class, HierarchyTraversalMode.TOP_DOWN)
            .get(0);

    private PartitionInternals() {}

    public static OwnedPartition owned(Partition partition) {
        return (OwnedPartition)
                ReflectionSupport.tryToReadFieldValue(OWNED, partition).getOrThrow(IllegalStateException::new);
    }
}
