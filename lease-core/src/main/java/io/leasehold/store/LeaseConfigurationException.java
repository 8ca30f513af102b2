package io.leasehold.store;

import org.jspecify.annotations.Nullable;

/**
 * A setting, a store or a listener that a lease cannot work with until a person changes something. The message says what is
 * wrong, and what to do.
 */
public class LeaseConfigurationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Longer than any path that can be used. */
    private static final int LONGEST = 5000;

    /** The setting's name; null where it is no setting that breaks a rule. */
    private final @Nullable String setting;

    /** What is wrong. */
    private final String problem;

    /** What to do. */
    private final String action;

    /**
     * A refusal.
     *
     * @param problem what is wrong, as a sentence that names the setting, the place or the listener. Line breaks and the like
     *     are taken out of it, so that it may quote what anybody wrote
     * @param action what to do, as one or more sentences
     */
    public LeaseConfigurationException(String problem, String action) {
        this(problem, action, null);
    }

    /**
     * A refusal with a cause.
     *
     * @param problem what is wrong, as a sentence
     * @param action what to do, as one or more sentences
     * @param cause what failed below, or null
     */
    public LeaseConfigurationException(String problem, String action, @Nullable Throwable cause) {
        this(null, problem, action, cause);
    }

    /**
     * A refusal that may name a setting.
     *
     * @param setting the setting's name in kebab case, or null
     * @param problem what is wrong, as a sentence
     * @param action what to do, as one or more sentences
     * @param cause what failed below, or null
     */
    protected LeaseConfigurationException(
            @Nullable String setting, String problem, String action, @Nullable Throwable cause) {
        super(printable(problem) + " " + action, cause);
        this.setting = setting;
        this.problem = printable(problem);
        this.action = action;
    }

    /**
     * A refusal of a setting's value.
     *
     * @param setting the setting's name in kebab case, such as {@code renew-interval}
     * @param value its value, as text
     * @param rule the rule that it breaks
     * @param action what to do
     * @return an exception that names all of them
     */
    public static LeaseConfigurationException ofSetting(String setting, String value, String rule, String action) {
        return new LeaseConfigurationException(setting, setting + " is " + value + ": " + rule + ".", action, null);
    }

    /** {@return the invalid setting in kebab case, or null if the problem isn't a single setting} */
    public @Nullable String setting() {
        return setting;
    }

    /** {@return a sentence that says what is wrong} */
    public String problem() {
        return problem;
    }

    /** {@return one or more sentences that say what to do} */
    public String action() {
        return action;
    }

    private static String printable(String text) {
        String start = text.length() > LONGEST ? text.substring(0, LONGEST) + "..." : text;
        return start.replaceAll("\\p{Cc}", "?");
    }
}
