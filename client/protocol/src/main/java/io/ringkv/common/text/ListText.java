package io.ringkv.common.text;

import java.util.List;

/** Writes lists for messages. */
public final class ListText {
    private ListText() {}

    /** Names at most so many items and counts the rest, as in {@code a, b and 3 more}. */
    public static String firstOf(List<String> items, int namedMax) {
        int named = Math.min(namedMax, items.size());
        return String.join(", ", items.subList(0, named))
                + (named < items.size() ? " and " + (items.size() - named) + " more" : "");
    }
}
