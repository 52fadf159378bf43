package io.ringkv.common;

/**
 * The feature levels that this release supports. A level names what may be written to logs and snapshots, and how it is
 * applied. Code that applies a log goes by the level in its state, never by {@link #HIGHEST}. {@link Feature} lists
 * what each level adds. See docs/operate/upgrade.md.
 */
public final class FeatureLevel {
    /** The level of the first release, and of every empty log. */
    public static final int LOWEST = 1;

    public static final int HIGHEST = 8;

    private FeatureLevel() {}

    /** Whether this release supports the level. */
    public static boolean isKnown(int level) {
        return level >= LOWEST && level <= HIGHEST;
    }

    /** The level in a protocol field. The first release does not send these fields, so 0 means level 1. */
    public static int fromField(int field) {
        return Math.max(LOWEST, field);
    }

    /** The value for a field that must be absent at level 1, because the message is stored. */
    public static int toField(int level) {
        return level == LOWEST ? 0 : level;
    }
}
