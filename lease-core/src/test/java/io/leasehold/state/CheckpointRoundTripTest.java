package io.leasehold.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.io.File;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TimeZone;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** Random values of the JDK's types read back equal, also in another time zone and locale. */
@SuppressWarnings("JavaUtilDate")
@Tag("slow")
class CheckpointRoundTripTest {
    private static final int SEEDS = 200;
    private static final List<String> ZONES = List.of(
            "UTC", "Asia/Kathmandu", "America/Sao_Paulo", "Pacific/Auckland", "Europe/Paris", "Pacific/Honolulu");
    private static final List<String> LOCALES = List.of("en-US", "de-DE", "tr-TR", "th-TH-u-nu-thai", "ar-EG");

    private final TimeZone zone = TimeZone.getDefault();
    private final Locale locale = Locale.getDefault();
    private final LeaderState state = new MapState();

    record Numbers(long l, int i, short s, byte b, double d, float f, BigInteger big, BigDecimal decimal) {}

    record Names(String text, boolean flag, UUID id, ChronoUnit unit, Month month) {}

    record Moments(Instant instant, OffsetDateTime offset, ZonedDateTime zoned, OffsetTime time, Duration duration) {}

    record Locals(
            LocalDateTime both,
            LocalDate date,
            LocalTime time,
            Year year,
            YearMonth month,
            MonthDay day,
            Period period) {}

    record Dates(Timestamp timestamp, Date date, Date fromJpa, List<Timestamp> list, Optional<Timestamp> optional) {}

    record Days(java.sql.Date day, Map<String, java.sql.Date> days) {}

    record TimeOfDay(Time time) {}

    record Paths(Path path, File file) {}

    record Others(
            char letter,
            URI uri,
            ZoneId zone,
            Locale locale,
            Currency currency,
            OptionalLong number,
            Map<Instant, Set<UUID>> map) {}

    @AfterEach
    void restoreDefaults() {
        TimeZone.setDefault(zone);
        Locale.setDefault(locale);
    }

    @ParameterizedTest
    @ValueSource(strings = {"numbers", "names", "moments", "locals", "dates", "days", "time", "paths", "others"})
    void aRecordReadsBackEqualOnAnyInstance(String kind) {
        check(random -> create(kind, random));
    }

    @ParameterizedTest
    @ValueSource(strings = {"numbers", "names", "moments", "locals"})
    void aPlainValueReadsBackEqualOnAnyInstance(String kind) {
        for (RecordComponent field : create(kind, new Random(0)).getClass().getRecordComponents()) {
            check(random -> ReflectionSupport.invokeMethod(field.getAccessor(), create(kind, random)));
        }
    }

    /** The reader creates the expected value itself, because JDBC's days and times of day are local. */
    private void check(Function<Random, Object> values) {
        Random seeds = new Random(1);
        for (int round = 0; round < SEEDS; round++) {
            long seed = seeds.nextLong();
            changeInstance(seeds);
            state.commitValue("last", values.apply(new Random(seed)));
            changeInstance(seeds);
            Object expected = values.apply(new Random(seed));

            Object read = state.get("last", expected.getClass()).orElseThrow();
            assertThat(read).as("seed %s, %s", seed, state).isEqualTo(expected);
            assertThat(expected).as("seed %s, %s", seed, state).isEqualTo(read);
        }
    }

    @Test
    void aDayWithoutAMidnightStaysThatDay() {
        TimeZone.setDefault(TimeZone.getTimeZone("America/Sao_Paulo"));
        state.commitValue("last", new Days(java.sql.Date.valueOf("2018-11-04"), Map.of()));
        TimeZone.setDefault(TimeZone.getTimeZone("Pacific/Honolulu"));

        assertThat(state.get("last", Days.class)).contains(new Days(java.sql.Date.valueOf("2018-11-04"), Map.of()));
    }

    @Test
    void aDayStaysAnInstantInAWiderFieldOrWithAChosenZone() {
        record Instants(
                Date wider,
                @JsonFormat(timezone = "Asia/Tokyo") java.sql.Date zoned) {}
        TimeZone.setDefault(TimeZone.getTimeZone("Asia/Tokyo"));
        java.sql.Date day = java.sql.Date.valueOf("2026-01-02");
        state.commitValue("last", new Instants(day, day));
        TimeZone.setDefault(TimeZone.getTimeZone("UTC"));

        assertThat(state.get("last").orElseThrow()).contains("\"wider\":\"2026-01-01T15:00:00.000Z\"");
        assertThat(state.get("last", Instants.class)).contains(new Instants(day, day));
    }

    private static void changeInstance(Random random) {
        TimeZone.setDefault(TimeZone.getTimeZone(pick(random, ZONES)));
        Locale.setDefault(Locale.forLanguageTag(pick(random, LOCALES)));
    }

    private static Record create(String kind, Random random) {
        ZonedDateTime time = Instant.ofEpochSecond(random.nextLong() >> random.nextInt(10, 36), nanos(random))
                .atZone(ZoneId.of(pick(random, ZONES)));
        UUID id = new UUID(random.nextLong(), random.nextLong());
        String path = pick(random, List.of("", "/", "../")) + "in/a b%" + random.nextInt();
        return switch (kind) {
            case "numbers" -> numbers(random);
            case "names" ->
                new Names(
                        new String(random.ints(5, 0, 0x300).toArray(), 0, random.nextInt(6)),
                        random.nextBoolean(),
                        id,
                        pick(random, List.of(ChronoUnit.values())),
                        time.getMonth());
            case "moments" ->
                new Moments(
                        time.toInstant(),
                        time.toOffsetDateTime(),
                        time,
                        OffsetTime.from(time),
                        Duration.ofSeconds(random.nextLong() >> random.nextInt(64), nanos(random)));
            case "locals" ->
                new Locals(
                        time.toLocalDateTime(),
                        time.toLocalDate(),
                        time.toLocalTime(),
                        Year.from(time),
                        YearMonth.from(time),
                        MonthDay.from(time),
                        Period.of(random.nextInt(), random.nextInt(), random.nextInt()));
            case "dates" -> dates(random);
            case "days" -> new Days(day(random), Map.of("a", day(random)));
            case "time" ->
                new TimeOfDay(new Time(Time.valueOf(time.toLocalTime()).getTime() + nanos(random) / 1_000_000));
            case "paths" -> new Paths(Path.of(path), new File(path));
            default -> others(random, time, id);
        };
    }

    private static Numbers numbers(Random random) {
        long bits = random.nextLong() >> random.nextInt(64);
        BigInteger big = new BigInteger(100, random).multiply(BigInteger.valueOf(bits));
        return new Numbers(
                bits,
                (int) bits,
                (short) bits,
                (byte) bits,
                Double.longBitsToDouble(random.nextLong()),
                Float.intBitsToFloat((int) bits),
                big,
                new BigDecimal(big, random.nextInt(-50, 50)));
    }

    private static Dates dates(Random random) {
        Timestamp timestamp = new Timestamp(random.nextLong(-62_000_000_000_000L, 300_000_000_000_000L));
        timestamp.setNanos(nanos(random));
        Timestamp precise = new Timestamp(timestamp.getTime());
        precise.setNanos(nanos(random) | 1);
        return new Dates(timestamp, new Date(timestamp.getTime()), precise, List.of(timestamp), Optional.of(timestamp));
    }

    private static Others others(Random random, ZonedDateTime time, UUID id) {
        return new Others(
                (char) random.nextInt(0x300),
                URI.create("urn:uuid:" + id),
                time.getZone(),
                Locale.forLanguageTag(pick(random, LOCALES)),
                Currency.getInstance(pick(random, List.of("EUR", "INR"))),
                random.longs(random.nextInt(2)).findFirst(),
                Map.of(time.toInstant(), Set.of(id)));
    }

    /** Before 1920, some of the zones had offsets with seconds, which the stored text can't hold. */
    private static java.sql.Date day(Random random) {
        return java.sql.Date.valueOf(LocalDate.of(1921, 1, 1).plusDays(random.nextInt(60_000)));
    }

    private static int nanos(Random random) {
        int unit = pick(random, List.of(1, 1000, 1_000_000, 1_000_000_000));
        return random.nextInt(1_000_000_000) / unit * unit;
    }

    private static <T> T pick(Random random, List<T> values) {
        return values.get(random.nextInt(values.size()));
    }
}
