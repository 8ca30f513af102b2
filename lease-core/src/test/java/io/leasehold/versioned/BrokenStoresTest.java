package io.leasehold.versioned;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;

/** The contract fails for each mistake that the author of a store is likely to make. */
class BrokenStoresTest {

    @Test
    void aCreateThatOverwritesIsCaught() throws Throwable {
        assertCaught(
                alsoAccepting((found, expected) -> expected == null), VersionedValuesContract::aSecondCreateIsRefused);
    }

    @Test
    void anIgnoredVersionIsCaught() throws Throwable {
        assertCaught(
                alsoAccepting((found, expected) -> found != null && expected != null),
                VersionedValuesContract::aStaleVersionIsRefused);
    }

    @Test
    void aReplacementThatCreatesIsCaught() throws Throwable {
        assertCaught(
                alsoAccepting((found, expected) -> found == null),
                VersionedValuesContract::anExpectedVersionOfAMissingKeyIsRefused);
    }

    @Test
    void aCounterThatStartsAgainIsCaught() throws Throwable {
        MapStore counting = new MapStore() {
            @Override
            String versionAfter(@Nullable String found, byte[] bytes) {
                return String.valueOf(found == null ? 1 : Long.parseLong(found) + 1);
            }
        };
        assertCaught(counting, VersionedValuesContract::noVersionReturnsWithOtherBytesAfterADeletion);
    }

    @Test
    void aCreateThatIsNotAtomicIsCaught() throws Throwable {
        assertCaught(comparingFirst(true), VersionedValuesContract::oneOfManyRacingCreatesWins);
    }

    @Test
    void aReplacementThatIsNotAtomicIsCaught() throws Throwable {
        assertCaught(comparingFirst(false), VersionedValuesContract::oneOfManyRacingReplacementsWins);
    }

    @Test
    void keysThatIgnoreCaseAreCaught() throws Throwable {
        MapStore ignoringCase = new MapStore() {
            @Override
            public @Nullable VersionedValue read(String key) throws Exception {
                return super.read(key.toLowerCase(Locale.ROOT));
            }

            @Override
            public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion) throws Exception {
                return super.write(key.toLowerCase(Locale.ROOT), bytes, expectedVersion);
            }
        };
        assertCaught(ignoringCase, VersionedValuesContract::similarKeysHaveTheirOwnValuesAndLocations);
    }

    @Test
    void aReadAllInAnotherOrderIsCaught() throws Throwable {
        MapStore sorting = new MapStore() {
            @Override
            public List<@Nullable VersionedValue> readAll(List<String> keys) throws Exception {
                return super.readAll(keys.stream().sorted().toList());
            }
        };
        assertCaught(sorting, VersionedValuesContract::readAllKeepsTheOrderOfMissingAndRepeatedKeys);
    }

    private static MapStore alsoAccepting(BiPredicate<@Nullable String, @Nullable String> mistake) {
        return new MapStore() {
            @Override
            boolean accepts(@Nullable String found, @Nullable String expected) {
                return super.accepts(found, expected) || mistake.test(found, expected);
            }
        };
    }

    /** Compares and writes in two steps. The barrier lets all racing writers compare before the first one writes. */
    private static MapStore comparingFirst(boolean inCreates) {
        CyclicBarrier compared = new CyclicBarrier(VersionedValuesContract.WRITERS);
        return new MapStore() {
            @Override
            public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion) throws Exception {
                VersionedValue found = read(key);
                if (!super.accepts(found == null ? null : found.version(), expectedVersion)) {
                    return null;
                }
                if (inCreates == (expectedVersion == null)) {
                    compared.await(1, TimeUnit.MINUTES);
                }
                return super.write(key, bytes, expectedVersion);
            }

            @Override
            boolean accepts(@Nullable String found, @Nullable String expected) {
                return true;
            }
        };
    }

    private static void assertCaught(MapStore broken, ThrowingConsumer<VersionedValuesContract> test) throws Throwable {
        test.accept(contractOf(new MapStore()));
        assertThatThrownBy(() -> test.accept(contractOf(broken))).isInstanceOf(AssertionError.class);
    }

    private static VersionedValuesContract contractOf(MapStore store) {
        VersionedStoreContract contract = new VersionedStoreContract() {
            @Override
            protected VersionedStore newStore() {
                return store;
            }

            @Override
            protected void delete(String key) {
                store.delete(key);
            }
        };
        return contract.new Values();
    }
}
