package io.leasehold.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** What {@link PartitionWork} has written in all processes. Read it after the work has stopped. */
record PartitionJournal(Path file) {

    /** Asserts that each worker began after its predecessor had ended, with its checkpoint and a higher epoch. */
    List<Long> epochs(int partition) throws IOException {
        String prefix = partition + " ";
        List<String> lines = Files.readAllLines(file).stream()
                .filter(line -> line.startsWith(prefix))
                .toList();
        List<Long> epochs = new ArrayList<>();
        long previous = 0;
        for (int i = 0; i < lines.size(); i += 2) {
            long epoch = Long.parseLong(lines.get(i).replaceFirst(".* ", ""));
            assertThat(lines.subList(i, lines.size()))
                    .startsWith(prefix + "after " + previous + " begins " + epoch, prefix + "ends " + epoch);
            assertThat(epoch).isGreaterThan(previous);
            epochs.add(epoch);
            previous = epoch;
        }
        return epochs;
    }
}
