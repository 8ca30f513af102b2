package io.leasehold.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The table that a run prints, as Markdown. */
final class Table {
    private static final String HEAD = "| %s | %s | %s | %s | %s |%n";

    private final List<String> rows = new ArrayList<>();

    /** Values of repeated measurements, of which there is at least one. */
    record Values(List<Double> all) {
        Values(double only) {
            this(List.of(only));
        }

        double median() {
            return sorted().get(all.size() / 2);
        }

        private List<Double> sorted() {
            return all.stream().sorted().toList();
        }

        String range() {
            List<Double> sorted = sorted();
            return all.size() == 1 ? "" : number(sorted.get(0)) + " – " + number(sorted.get(all.size() - 1));
        }
    }

    static String number(double value) {
        return String.format(Locale.ROOT, value < 10 && value != Math.rint(value) ? "%.1f" : "%,.0f", value);
    }

    /** Adds a line, and prints it at once, because the next one may take a while. */
    void add(String measured, String contender, String unit, Values values, String beside) {
        String row = String.format(
                HEAD, measured, contender, (number(values.median()) + " " + unit).strip(), values.range(), beside);
        rows.add(row);
        System.err.print(row);
    }

    /** Adds a row that another process has printed. Passes on its other output. */
    void addIfRow(String line) {
        if (line.startsWith("| ")) {
            rows.add(line + System.lineSeparator());
        } else {
            System.err.println(line);
        }
    }

    void print() {
        System.out.printf(HEAD, "Measured", "With", "Median", "Range", "Beside it");
        System.out.printf(HEAD, "---", "---", "---", "---", "---");
        printRows();
    }

    void printRows() {
        rows.forEach(System.out::print);
    }
}
