package kotlin.coroutines;

/** Stands in for Kotlin's type. With Kotlin's library on the class path, Spring would behave differently in all tests. */
public interface Continuation<T> {
    void resumeWith(T result);
}
