package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.store.LeaseConfigurationException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeaseSettingsTest {

    /** One of the durations, by its name in messages. */
    private enum Setting {
        TTL("ttl"),
        RENEW_INTERVAL("renew-interval"),
        DRAIN_TIMEOUT("drain-timeout"),
        RETRY_DELAY("retry-delay");

        private final String text;

        Setting(String text) {
            this.text = text;
        }

        LeaseSettings build(Duration value) {
            LeaseSettings.Builder builder = LeaseSettings.builder("orders");
            return switch (this) {
                case TTL -> builder.ttl(value).build();
                case RENEW_INTERVAL -> builder.renewInterval(value).build();
                case DRAIN_TIMEOUT -> builder.drainTimeout(value).build();
                case RETRY_DELAY -> builder.retryDelay(value).build();
            };
        }

        boolean mayBeZero() {
            return this == DRAIN_TIMEOUT;
        }
    }

    private static LeaseSettings withTtl(Duration ttl) {
        return LeaseSettings.builder("orders").ttl(ttl).build();
    }

    @Test
    void everythingFollowsFromAnUnsaidTtlOfThirtySeconds() {
        LeaseSettings settings = LeaseSettings.builder("orders").build();
        assertThat(settings.name()).isEqualTo("orders");
        assertThat(settings.holderPrefix())
                .endsWith("-" + ProcessHandle.current().pid());
        assertThat(settings.ttl()).isEqualTo(Duration.ofSeconds(30));
        assertThat(settings.renewInterval()).isEqualTo(Duration.ofSeconds(5));
        assertThat(settings.drainTimeout()).isEqualTo(Duration.ofSeconds(10));
        assertThat(settings.stepDownTimeout()).isEqualTo(Duration.ofMinutes(5));
        assertThat(settings.retryDelay()).isEqualTo(Duration.ofMillis(500));
        assertThat(settings.margin()).isEqualTo(Duration.ofMillis(600));
    }

    @Test
    void theRetryDelayIsATenthOfTheRenewIntervalWithinItsBounds() {
        assertThat(withTtl(Duration.ofSeconds(6)).retryDelay()).isEqualTo(Duration.ofMillis(100));
        assertThat(withTtl(Duration.ofSeconds(1)).retryDelay()).isEqualTo(Duration.ofMillis(50));
        assertThat(withTtl(Duration.ofMinutes(10)).retryDelay()).isEqualTo(Duration.ofSeconds(1));
        assertThat(withTtl(Duration.ofMillis(240)).retryDelay()).isEqualTo(Duration.ofMillis(40));
    }

    @Test
    void theMarginIsAFiftiethOfTheTtlAndAtLeastTwentyMilliseconds() {
        assertThat(withTtl(Duration.ofSeconds(10)).margin()).isEqualTo(Duration.ofMillis(200));
        assertThat(withTtl(Duration.ofMillis(500)).margin()).isEqualTo(Duration.ofMillis(20));
    }

    @Test
    void aTtlOfAFewHundredMillisecondsIsAllowed() {
        LeaseSettings settings = withTtl(Duration.ofMillis(120));
        assertThat(settings.renewInterval()).isEqualTo(Duration.ofMillis(20));
        assertThat(settings.drainTimeout()).isEqualTo(Duration.ofMillis(40));
        assertThat(settings.retryDelay()).isEqualTo(Duration.ofMillis(20));
    }

    @Test
    void aNullMeansTheDefault() {
        LeaseSettings settings = LeaseSettings.builder("orders")
                .holderPrefix(null)
                .application(null)
                .ttl(null)
                .renewInterval(null)
                .drainTimeout(null)
                .stepDownTimeout(null)
                .retryDelay(null)
                .build();
        assertThat(settings).isEqualTo(LeaseSettings.builder("orders").build());
    }

    static Stream<Arguments> refusedDurations() {
        List<Duration> values = List.of(
                Duration.ZERO,
                Duration.ofSeconds(-1),
                Duration.ofNanos(-1),
                Duration.ofNanos(1),
                Duration.ofNanos(999_999),
                Duration.ofDays(365).plusNanos(1),
                Duration.ofDays(1_000_000_000),
                Duration.ofSeconds(Long.MAX_VALUE, 999_999_999),
                Duration.ofSeconds(Long.MIN_VALUE),
                Duration.ofSeconds(Long.MIN_VALUE, 999_999_999));
        return Stream.of(Setting.values())
                .flatMap(setting -> values.stream()
                        .filter(value -> !(value.isZero() && setting.mayBeZero()))
                        .map(value -> Arguments.of(setting, value)));
    }

    @ParameterizedTest
    @MethodSource("refusedDurations")
    void aDurationOutOfRangeIsRefusedWithItsNameAndValueAndRule(Setting setting, Duration value) {
        assertThatThrownBy(() -> setting.build(value))
                .isInstanceOfSatisfying(LeaseConfigurationException.class, e -> {
                    assertThat(e.setting()).isEqualTo(setting.text);
                    assertThat(e.action()).contains("with its unit");
                })
                .hasMessageStartingWith(setting.text + " is " + value + ": ")
                .hasMessageMatching(".*(between [01] ms and 365 days|below a millisecond).*");
    }

    @ParameterizedTest
    @MethodSource("refusedDurations")
    void noDurationOverflowsTheRecordsOwnChecks(Setting setting, Duration value) {
        Duration fine = Duration.ofSeconds(1);
        Throwable refusal = catchThrowable(() -> new LeaseSettings(
                "orders",
                "host",
                "",
                setting == Setting.TTL ? value : Duration.ofSeconds(30),
                setting == Setting.RENEW_INTERVAL ? value : fine,
                setting == Setting.DRAIN_TIMEOUT ? value : fine,
                setting == Setting.RETRY_DELAY ? value : fine,
                Duration.ofMinutes(5)));
        assertThat(refusal)
                .isInstanceOfSatisfying(
                        LeaseConfigurationException.class,
                        e -> assertThat(e.setting()).isEqualTo(setting.text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT9S", "PT0S", "PT-1S", "PT8761H"})
    void aStepDownTimeoutIsBetweenTheDrainTimeoutAndAYear(Duration value) {
        assertThatThrownBy(LeaseSettings.builder("orders").stepDownTimeout(value)::build)
                .isInstanceOfSatisfying(LeaseConfigurationException.class, e -> {
                    assertThat(e.setting()).isEqualTo("step-down-timeout");
                    assertThat(e.action()).isNotEmpty();
                })
                .hasMessageStartingWith("step-down-timeout is " + value + ": it must ");
    }

    @Test
    void settingsForAnotherLeaseKeepTheStepDownTimeout() {
        Duration timeout = Duration.ofSeconds(10);
        LeaseSettings settings =
                LeaseSettings.builder("orders").stepDownTimeout(timeout).build();
        assertThat(settings.named("orders-0").stepDownTimeout()).isEqualTo(timeout);
    }

    @Test
    void zeroMeansNoDrain() {
        assertThat(Setting.DRAIN_TIMEOUT.build(Duration.ZERO).drainTimeout()).isZero();
    }

    @Test
    void aYearIsTheLongestDuration() {
        assertThat(withTtl(Duration.ofDays(365)).ttl()).isEqualTo(Duration.ofDays(365));
    }

    @ParameterizedTest
    @ValueSource(longs = {30_000, 40_000, 15_000, 9_701})
    void aRenewIntervalThatDoesNotFitTwiceBeforeTheDrainPointIsRefused(long renewMs) {
        Duration renew = Duration.ofMillis(renewMs);
        assertThatThrownBy(() -> Setting.RENEW_INTERVAL.build(renew))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageStartingWith("renew-interval is " + renew
                        + ": two renew intervals and the drain timeout take "
                        + renew.multipliedBy(2).plusSeconds(10) + ", but the ttl of PT30S has room for only PT29.4S")
                .hasMessageEndingWith("Shorten it, or lengthen the ttl.");
    }

    @Test
    void aRenewIntervalThatJustFitsTwiceBeforeTheDrainPointIsAllowed() {
        assertThat(Setting.RENEW_INTERVAL.build(Duration.ofMillis(9_700)).renewInterval())
                .isEqualTo(Duration.ofMillis(9_700));
    }

    @ParameterizedTest
    @ValueSource(longs = {19_401, 30_000, 60_000})
    void aDrainTimeoutThatLeavesNoRoomForTwoRenewIntervalsIsRefused(long drainMs) {
        assertThatThrownBy(() -> Setting.DRAIN_TIMEOUT.build(Duration.ofMillis(drainMs)))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageStartingWith("drain-timeout is " + Duration.ofMillis(drainMs) + ": two renew intervals");
    }

    @Test
    void aRetryDelayLongerThanTheRenewIntervalIsRefused() {
        assertThat(Setting.RETRY_DELAY.build(Duration.ofSeconds(5)).retryDelay())
                .isEqualTo(Duration.ofSeconds(5));
        assertThatThrownBy(() -> Setting.RETRY_DELAY.build(Duration.ofMillis(5_001)))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessage("retry-delay is PT5.001S: it must not be longer than the renew interval, PT5S. Shorten the"
                        + " retry delay.");
    }

    static Stream<String> refusedTexts() {
        return Stream.of(
                "",
                " ",
                "\t",
                "\u2003",
                "a\nb",
                "a\u0000",
                "\u007f",
                "a\u0085b",
                "a\ud800",
                "\udc00a",
                "x".repeat(201));
    }

    @ParameterizedTest
    @MethodSource("refusedTexts")
    void aNameThatIsNoShortPlainTextIsRefused(String text) {
        assertThatThrownBy(() -> LeaseSettings.builder(text).build())
                .isInstanceOfSatisfying(
                        LeaseConfigurationException.class,
                        e -> assertThat(e.setting()).isEqualTo("name"))
                .hasMessageContaining("it must have 1 to 200 characters, must not be blank")
                .hasMessageContaining("must not contain control characters")
                .satisfies(
                        e -> assertThat(String.valueOf(e.getMessage()).chars()).noneMatch(Character::isISOControl));
    }

    @ParameterizedTest
    @MethodSource("refusedTexts")
    void aHolderPrefixThatIsNoShortPlainTextIsRefused(String text) {
        assertThatThrownBy(
                        () -> LeaseSettings.builder("orders").holderPrefix(text).build())
                .isInstanceOfSatisfying(
                        LeaseConfigurationException.class,
                        e -> assertThat(e.setting()).isEqualTo("holder-id"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "My App / orders", "注文", "\ud83d\ude00", "../up"})
    void anyOtherShortTextIsAName(String text) {
        assertThat(LeaseSettings.builder(text).holderPrefix(text).build().name())
                .isEqualTo(text);
    }
}
