package io.leasehold.spring.simulation;

import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A job, or a feed of numbered items. Only one instance at a time may do it.
 *
 * @param partition -1 unless the lease has partitions
 */
record Work(Choice choice, String lease, int partition) {
    static final String MAIN = "main";
    static final String OTHER = "other";
    static final String PARTITIONED = "parts";
    static final int PARTITIONS = 3;

    static final Work BYSTANDERS = new Work(Choice.BYSTANDERS, MAIN, -1);

    /** In seconds, like all times of the simulation. */
    static final int JOB_PERIOD = 60;

    static final int INITIAL_DELAY = 10;
    static final int ITEM_PERIOD = 15;

    static Stream<Work> of(Choice choice, boolean secondLease) {
        return switch (choice) {
            case FOR_EACH, PARTITION_STREAM ->
                IntStream.range(0, PARTITIONS).mapToObj(partition -> new Work(choice, PARTITIONED, partition));
            case STREAM -> Stream.of(new Work(choice, secondLease ? OTHER : MAIN, -1));
            case SECOND_LEASE -> Stream.of(new Work(choice, OTHER, -1));
            default -> choice.kind == Choice.Kind.WORK ? Stream.of(new Work(choice, MAIN, -1)) : Stream.empty();
        };
    }

    boolean isJob() {
        return isCron() || choice.name().contains("INTERVAL");
    }

    boolean hasSource() {
        return !isJob() && choice != Choice.FOR_EACH;
    }

    boolean isCron() {
        return choice == Choice.SECOND_LEASE || choice.name().contains("CRON");
    }

    boolean catchesUp() {
        return choice == Choice.SECOND_LEASE || choice.name().endsWith("CATCH_UP");
    }

    /** A long job outlasts the ttl. */
    int duration() {
        return choice.name().startsWith("LONG") ? 45 : 2;
    }

    @Override
    public String toString() {
        return choice + (partition < 0 ? "" : "/" + partition);
    }
}
