package io.leasehold.spring.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.springframework.util.StringUtils;

/** What has happened in one run, and the log of all its instances. Thread-safe. */
final class History extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    /** One call of the work. A job's unit is its scheduled time, and a feed's is the number of the item. */
    static final class Attempt {
        final Work work;
        final int unit;
        final Instance instance;
        final int begun;
        final String id;
        volatile int ended = Integer.MAX_VALUE;
        volatile boolean returned;
        volatile boolean threwAsTold;
        volatile boolean threwChecked;

        /** Whether the term was ending when the work returned or threw. */
        volatile boolean cutOff;
        /** Whether a term of the main lease has begun or drained meanwhile. A nested call lets it fence the work of another lease. */
        volatile boolean metHandOver;

        Attempt(Work work, int unit, Instance instance, int begun, int number) {
            this.work = work;
            this.unit = unit;
            this.instance = instance;
            this.begun = begun;
            this.id = prefix(work, unit) + number;
        }

        static String prefix(Work work, int unit) {
            return work + " " + unit + " #";
        }

        String row(String part) {
            return id + " " + part;
        }

        @Override
        public String toString() {
            return id;
        }
    }

    /** The times of an event, and of the time that the instances may need to get over it. */
    record Fault(Choice event, int from, int to) {}

    /** A warning, or a meter that has moved. */
    record Report(int time, String text) {}

    private record Line(int time, String text) {}

    final List<Attempt> attempts = new CopyOnWriteArrayList<>();
    final List<Fault> faults = new CopyOnWriteArrayList<>();
    final List<Report> reports = new CopyOnWriteArrayList<>();
    final List<String> violations = new CopyOnWriteArrayList<>();

    /** The seconds in which an instance was entitled to begin each work. */
    final Map<Work, BitSet> led = new HashMap<>();

    /** Those of them in which that instance alone had lost the work's source. */
    final Map<Work, BitSet> withoutSource = new HashMap<>();

    /** When each term was first seen. */
    final Map<String, Integer> terms = new HashMap<>();

    private final Queue<Line> lines = new ConcurrentLinkedQueue<>();
    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final List<Appender<ILoggingEvent>> others = new ArrayList<>();
    volatile int now;

    /** Takes over the log until it is closed. */
    History() {
        root.iteratorForAppenders().forEachRemaining(others::add);
        others.forEach(root::detachAppender);
        start();
        root.addAppender(this);
    }

    synchronized Attempt begin(Work work, int unit, Instance instance) {
        long earlier = of(work).filter(attempt -> attempt.unit == unit).count();
        Attempt attempt = new Attempt(work, unit, instance, now, (int) earlier + 1);
        attempts.add(attempt);
        note(instance + " begins " + attempt);
        return attempt;
    }

    Stream<Attempt> of(Work work) {
        return attempts.stream().filter(attempt -> attempt.work.equals(work));
    }

    boolean during(Set<Choice> events, int from, int to) {
        return faults.stream()
                .anyMatch(fault -> events.contains(fault.event()) && fault.from() <= to && fault.to() >= from);
    }

    boolean isReported(String text, int from, int to) {
        return reports.stream()
                .anyMatch(report -> report.time() >= from
                        && report.time() <= to
                        && report.text().contains(text));
    }

    boolean isLed(Work work, int time) {
        return led.getOrDefault(work, new BitSet()).get(time);
    }

    void note(String text) {
        if (isStarted()) {
            lines.add(new Line(now, text));
        }
    }

    void report(String text) {
        reports.add(new Report(now, text));
        note(text);
    }

    void violation(String text) {
        violations.add(text);
        note("VIOLATION: " + text);
    }

    @Override
    protected void append(ILoggingEvent event) {
        Instance instance = Instance.current();
        if (instance != null && instance.isGone()) {
            return;
        }
        IThrowableProxy cause = event.getThrowableProxy();
        String text = Objects.toString(instance, "-") + " " + event.getLevel() + " " + event.getFormattedMessage()
                + (cause == null ? "" : " [" + cause.getClassName() + ": " + cause.getMessage() + "]");
        if (event.getLevel().isGreaterOrEqual(Level.WARN)) {
            report(text);
        } else if (event.getLoggerName().startsWith("io.leasehold")) {
            note(text);
        }
    }

    @Override
    public void close() {
        root.detachAppender(this);
        others.forEach(root::addAppender);
    }

    @Override
    public String toString() {
        return lines.stream()
                .map(line -> "%4d %s"
                        .formatted(
                                line.time, StringUtils.truncate(line.text, 260).replace('\n', ' ')))
                .collect(Collectors.joining("\n"));
    }
}
