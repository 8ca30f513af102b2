package io.leasehold.spring.internal.stream;

/** Makes a position, which is the application's text, safe for the log. */
final class Positions {
    private static final int LONGEST = 1000;

    private Positions() {}

    /**
     * Returns a JSON string that an operator can paste into the state. It ends at the first line break, because a stream may
     * keep an event's contents after it, as the recipe for server-sent events does.
     */
    static String quote(String position) {
        String shown =
                position.substring(0, Math.min(position.length(), LONGEST)).split("\\R", 2)[0];
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < shown.length(); i++) {
            char c = shown.charAt(i);
            if (Character.isISOControl(c)) {
                quoted.append("\\u%04x".formatted((int) c));
            } else {
                quoted.append(c == '"' || c == '\\' ? "\\" : "").append(c);
            }
        }
        return quoted + (shown.length() < position.length() ? "\" (shortened)" : "\"");
    }
}
