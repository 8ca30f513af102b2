package io.leasehold;

/** Selects the bound of a search. The profile {@code soak} sets {@code leasehold.soak}, which selects the deep one. */
public final class SearchDepth {
    public static final boolean SOAK = Boolean.getBoolean("leasehold.soak");

    private SearchDepth() {}

    public static int of(int usual, int soak) {
        return SOAK ? soak : usual;
    }
}
