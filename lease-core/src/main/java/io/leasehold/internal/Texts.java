package io.leasehold.internal;

/** Checks texts that are written to a store. */
public final class Texts {
    private Texts() {}

    /** Whether a text is free of control characters and unpaired surrogates, which some stores reject. */
    public static boolean isPlain(String text) {
        return text.codePoints()
                .noneMatch(c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE);
    }
}
