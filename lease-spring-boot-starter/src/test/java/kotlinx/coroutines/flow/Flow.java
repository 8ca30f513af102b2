package kotlinx.coroutines.flow;

/** Stands in for Kotlin's type. */
public interface Flow {}
