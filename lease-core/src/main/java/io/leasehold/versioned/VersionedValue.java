package io.leasehold.versioned;

/** The bytes of a key, and the version that they had when they were read. */
public final class VersionedValue {

    private final byte[] bytes;
    private final String version;

    /**
     * Creates the value.
     *
     * @param bytes not copied, so the caller must not change them
     * @param version any text that the key never has with other bytes, not even after it was deleted. A hash or a random id
     *     qualifies, but a counter that starts again doesn't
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
