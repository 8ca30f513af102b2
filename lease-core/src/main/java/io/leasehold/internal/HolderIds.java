package io.leasehold.internal;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.util.HexFormat;

/** Generates the random ids of holders and claims. */
public final class HolderIds {
    private static final int HOLDER_BYTES = 6;
    private static final int CLAIM_BYTES = 16;
    private static final SecureRandom RANDOM = new SecureRandom();

    private HolderIds() {}

    /** The host's name and the process id. */
    public static String defaultPrefix() {
        return hostName() + "-" + ProcessHandle.current().pid();
    }

    public static String newHolderId(String prefix) {
        return prefix + "-" + randomHex(HOLDER_BYTES);
    }

    public static String newClaimId() {
        return randomHex(CLAIM_BYTES);
    }

    private static String randomHex(int bytes) {
        byte[] random = new byte[bytes];
        RANDOM.nextBytes(random);
        return HexFormat.of().formatHex(random);
    }

    /** May wait for DNS. */
    public static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "unknown-host";
        }
    }
}
