package io.leasehold.file;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A listing that is as weak as POSIX allows. It has each entry that stays unchanged until its end. An entry that is
 * added, replaced or removed meanwhile may be missing, or appear once for each of its versions.
 */
final class OpenListing {
    private final Map<String, ?> entries;
    private final Map<String, ?> atTheStart;
    private final List<String> additions;
    private final int earlierAdditions;

    /**
     * @param entries the live directory, in which a replaced entry gets another value
     * @param additions the live log of the names that are added or replaced
     */
    OpenListing(Map<String, ?> entries, List<String> additions) {
        this.entries = entries;
        this.atTheStart = new LinkedHashMap<>(entries);
        this.additions = additions;
        this.earlierAdditions = additions.size();
    }

    /** Ends the listing. The predicate decides on each entry that POSIX leaves unspecified. */
    List<String> finish(Predicate<String> isListed) {
        List<String> names = new ArrayList<>();
        atTheStart.forEach((name, entry) -> {
            if (entry.equals(entries.get(name)) || isListed.test(name)) {
                names.add(name);
            }
        });
        additions.subList(earlierAdditions, additions.size()).stream()
                .filter(isListed)
                .forEach(names::add);
        return names;
    }
}
