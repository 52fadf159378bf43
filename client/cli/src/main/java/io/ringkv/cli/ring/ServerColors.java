package io.ringkv.cli.ring;

import java.util.List;
import java.util.Locale;

/**
 * Assigns a distinct colour to each server. The first ten are chosen to be easy to tell apart. No colour is close to
 * red, which marks faults.
 */
final class ServerColors {

    static final String NO_LEADER = "#c9ced6";

    private static final List<String> FIRST = List.of(
            "#3d7de0", "#17a08c", "#c9960c", "#9268e0", "#5ea233", "#1f9fcf", "#6b7c99", "#4f55c9", "#8a8a2e",
            "#b060d0");

    private static final double GOLDEN_RATIO = 0.618034;

    /** Further colours have hues from yellow through green and blue to violet. */
    private static final int FIRST_HUE = 50;

    private static final int HUES = 235;

    private ServerColors() {}

    /** For SVG. */
    static String web(int server) {
        if (server < 0) {
            return NO_LEADER;
        }
        if (server < FIRST.size()) {
            return FIRST.get(server);
        }
        double hue = FIRST_HUE + (server * GOLDEN_RATIO % 1) * HUES;
        return String.format(Locale.ROOT, "hsl(%.0f,%d%%,%d%%)", hue, 45 + server % 3 * 10, 40 + server % 2 * 12);
    }

    /** Number in the palette of 256 colours that terminals have. */
    static int terminal(int server) {
        int[] numbers = {67, 37, 178, 141, 71, 45, 103, 63, 142, 135, 79, 221, 109, 33, 107, 153};
        return numbers[server % numbers.length];
    }
}
