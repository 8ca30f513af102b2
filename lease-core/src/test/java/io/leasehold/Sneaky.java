package io.leasehold;

/** Throws a checked exception without declaring it, as Kotlin and Lombok do. */
public final class Sneaky {
    private Sneaky() {}

    @SuppressWarnings({"unchecked", "DoNotCallSuggester"})
    public static <T extends Throwable> void raise(Throwable failure) throws T {
        throw (T) failure;
    }
}
