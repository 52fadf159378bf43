package io.ringkv.mirror;

import java.time.InstantSource;
import java.util.function.Consumer;

/**
 * What a promotion is to do. The consumers are called from any thread.
 *
 * @param aborts whether it only gives up an interrupted one
 * @param acceptsUsers whether the admin has checked the users that the source has now
 * @param wallClock decides the revision of a forced promotion
 * @param stages is told each stage of each keyspace before it begins
 */
public record PromotionOptions(
        boolean aborts,
        boolean acceptsUsers,
        InstantSource wallClock,
        Consumer<Stage> stages,
        Consumer<String> warnings) {
    /** What a planned promotion does, in order. */
    public enum Stage {
        COMPARE,
        FENCE,
        DRAIN,
        COMPARE_FENCED,
        OPEN
    }
}
