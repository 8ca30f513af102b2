package io.leasehold.spring.manual;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A Markdown file, with as much of GitHub's syntax as the manual uses. */
public record Page(Path path, String text) {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(\\w*)\\n(.*?)^ *```$");
    private static final Pattern CODE_SPAN = Pattern.compile("`[^`\\n]*`");
    private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.*)$");
    private static final List<Pattern> LINKS = List.of(
            Pattern.compile("]\\(([^)\\s]+)"),
            Pattern.compile("(?m)^\\[[^]]+]: +(\\S+)"),
            Pattern.compile("(?:href|src)=\"([^\"]+)\""));

    /** A fenced code block. */
    record Block(Path page, String language, String code) {
        @Override
        public String toString() {
            return page + ": " + code.lines().findFirst().orElse("");
        }
    }

    static Page read(Path path) {
        try {
            return new Page(path, Files.readString(path));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The rows of the table below a heading: the key in the first column, without its quotes, and the other columns. */
    public Map<String, List<String>> table(String heading) {
        Map<String, List<String>> rows = new LinkedHashMap<>();
        text.substring(text.indexOf(heading + "\n"))
                .lines()
                .dropWhile(line -> !line.startsWith("| ---"))
                .skip(1)
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> line.split(" *\\| *", -1))
                .forEach(cells -> rows.put(
                        cells[1].replace("`", ""), Arrays.stream(cells).skip(2).toList()));
        return rows;
    }

    Stream<Block> blocks() {
        return BLOCK.matcher(text).results().map(block -> new Block(path, block.group(1), block.group(2)));
    }

    /** The first block in a language that contains a text. */
    String code(String language, String containing) {
        return blocks().filter(block -> block.language().equals(language))
                .map(Block::code)
                .filter(code -> code.contains(containing))
                .findFirst()
                .orElseThrow(() -> new AssertionError(path + " has no " + language + " block with " + containing));
    }

    /** The targets of links and images, except those with a scheme such as {@code https:}. */
    Stream<String> relativeLinks() {
        String prose = CODE_SPAN.matcher(withoutBlocks()).replaceAll("");
        return LINKS.stream()
                .flatMap(pattern -> pattern.matcher(prose).results())
                .map(link -> link.group(1))
                .filter(target -> !target.matches("[a-z]+:.*"));
    }

    /** The anchors that GitHub generates for the headings. */
    Set<String> anchors() {
        Set<String> anchors = new HashSet<>();
        HEADING.matcher(withoutBlocks()).results().forEach(heading -> {
            String anchor = heading.group(1)
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N} _-]", "")
                    .replace(' ', '-');
            String unique = anchor;
            for (int repetition = 1; !anchors.add(unique); repetition++) {
                unique = anchor + "-" + repetition;
            }
        });
        return anchors;
    }

    private String withoutBlocks() {
        return BLOCK.matcher(text).replaceAll("");
    }
}
