package io.leasehold.file;

import io.leasehold.internal.json.Json;
import io.leasehold.internal.json.Json.UnreadableException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The files that stand in for a term whose own file is missing. An NFS client removes an open file before it renames
 * another one over it, and can pause, fail or die in that gap.
 *
 * <ul>
 *   <li>The <em>anchor</em>, {@code term-7.anchor.json}, is created before the term and is never replaced. It keeps the
 *       epoch taken, and fences all lower ones.
 *   <li>A <em>replacement</em>, {@code term-7.<random>.json}, is the source of a rename, and has the term's contents.
 * </ul>
 *
 * <p>They are named like terms, so that a wildcard that deletes or copies the terms includes them. Thread-safe.
 *
 * <p>A reader that hasn't sealed a term takes its anchor for a lone one if every listing omits the replacement, and
 * every read meets another gap. It then sees an earlier term. To claim a held lease, a standby would need that
 * coincidence in every poll for a ttl, and again after its claim. Such a reader can also miss the current term if two
 * listings in a row each outlast a clean-up.
 */
record StandIns(Path directory, FileOperations files) {
    private static final String JSON = ".json";
    private static final String ANCHOR = ".anchor" + JSON;
    private static final Pattern NAME = Pattern.compile("((?:term-)?[0-9]+)\\.(?:anchor|[0-9a-f-]{36})\\.json");
    private static final int ATTEMPTS = 16;

    static Path anchorOf(Path term) {
        return term.resolveSibling(name(term).replace(JSON, ANCHOR));
    }

    static Path newReplacementOf(Path term) {
        return term.resolveSibling(name(term).replace(JSON, "." + UUID.randomUUID() + JSON));
    }

    /** The name of a stand-in's term. Any other name is returned unchanged. */
    static String termOf(String name) {
        Matcher matcher = NAME.matcher(name);
        return matcher.matches() ? matcher.group(1) + JSON : name;
    }

    static boolean isAnchor(String name) {
        return name.endsWith(ANCHOR) && TermNames.isTerm(termOf(name));
    }

    static boolean isReplacement(String name) {
        return name.length() > 36 && NAME.matcher(name).matches();
    }

    /** The names of the terms that have an anchor in a listing. */
    static List<String> anchoredTerms(List<String> names) {
        return names.stream()
                .filter(name -> name.endsWith(ANCHOR))
                .map(name -> name.replace(ANCHOR, JSON))
                .toList();
    }

    static List<String> replacementsOf(Path term, List<String> names) {
        return names.stream()
                .filter(name -> isReplacement(name) && termOf(name).equals(name(term)))
                .sorted()
                .toList();
    }

    /**
     * Reads a term that was just missing: its file if that is back, and otherwise its oldest complete replacement. A
     * newer one may belong to a write that is about to fail. Returns null if there is neither, or no anchor.
     *
     * @param onReplacement receives the replacement whose contents are returned
     */
    byte @Nullable [] readMissing(Path term, int limit, Consumer<Path> onReplacement) throws IOException {
        List<String> before = null;
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            List<String> names = files.list(directory);
            List<String> replacements = replacementsOf(term, names);
            // One write can hide the replacements from one listing, so two have to agree.
            boolean settled = replacements.equals(before) && !names.contains(name(term));
            NavigableMap<Long, Map.Entry<Path, byte[]>> complete = new TreeMap<>();
            for (String name : replacements) {
                settled &= addIfComplete(directory.resolve(name), limit, complete);
            }
            byte[] contents = files.read(term, limit);
            if (contents != null || !names.contains(name(anchorOf(term)))) {
                return contents;
            }
            if (settled) {
                if (complete.isEmpty()) {
                    return null;
                }
                Map.Entry<Path, byte[]> oldest = complete.firstEntry().getValue();
                onReplacement.accept(oldest.getKey());
                return oldest.getValue();
            }
            before = replacements;
            new WholeFiles(directory, files).touchDirectory();
        }
        throw new IOException(
                term + " was missing or being replaced during each of " + ATTEMPTS + " attempts to read it");
    }

    /** Returns false if the replacement has vanished since the listing. */
    private boolean addIfComplete(Path file, int limit, NavigableMap<Long, Map.Entry<Path, byte[]>> bySequence)
            throws IOException {
        byte[] contents = files.read(file, limit);
        try {
            if (contents != null) {
                bySequence.put(Json.readSequence(contents), Map.entry(file, contents));
            }
        } catch (UnreadableException e) {
            // A rename begins only when its source is complete.
        }
        return contents != null;
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }
}
