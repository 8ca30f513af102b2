package io.leasehold.versioned;

/** The bytes of a key, and the version that they had when they were read. */
public final class VersionedValue {

    private final byte[] bytes;
    private final String version;

    /**
     * Creates the value.
     *
     * @param bytes the contents. They aren't copied, so the caller must not change them
     * @param version a text that is never reused for other bytes of this key, even after the key was deleted. A hash or
     *     a random id qualifies, but a counter that starts again doesn't
     */
    public VersionedValue(byte[] bytes, String version) {
        this.bytes = bytes;
        this.version = version;
    }

    /** {@return the bytes, which must not be changed} */
    public byte[] bytes() {
        return bytes;
    }

    /** {@return the version that a write of this key has to expect} */
    public String version() {
        return version;
    }
}
