package io.ringkv.cli.data;

import com.google.common.collect.ImmutableMap;
import io.ringkv.cli.Console;
import io.ringkv.cli.output.Sizes;
import io.ringkv.client.Deletion;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.text.DurationText;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells the user whether and how the deletion of a prefix can be undone.
 *
 * @param deletion null if it cannot
 */
record UndoNotice(@Nullable Deletion deletion, Duration retention, boolean awaitsCommit) {
    static final UndoNotice NONE = new UndoNotice(null, Duration.ZERO, false);

    private static final int PAUSE_SECONDS = 10;

    /**
     * Call it before the deletion.
     *
     * @param pauses whether a person may be watching, who needs time to react to a warning
     */
    static UndoNotice before(RingKvClient client, ScanRequest range, boolean pauses, Console console) {
        RingKvClient direct = client instanceof OpenTransaction open ? open.outside() : client;
        try (Scan first = direct.blocking().scan(range.withKeysOnly(true).withLimit(1))) {
            if (!first.hasNext()) {
                return NONE;
            }
        }
        if (direct.blocking().shardMap().activeLevel() < FeatureLevel.RANGES) {
            console.say("This deletion cannot be undone below feature level " + FeatureLevel.RANGES + ".");
            return NONE;
        }
        if (!Deletion.fitsHistory(direct, range)) {
            console.warn("This deletion is too large to be undone: a shard keeps "
                    + Sizes.bytes(Limits.MAX_HISTORY_BYTES) + " of history. Only a backup can bring all keys back.");
            if (pauses) {
                console.warn("It begins in " + PAUSE_SECONDS + " s. Press Ctrl-C to keep the keys.");
                try {
                    TimeUnit.SECONDS.sleep(PAUSE_SECONDS);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                            .sentence("The command was interrupted, and has deleted nothing")
                            .advice("")
                            .build();
                }
            }
            return NONE;
        }
        Deletion deletion = Deletion.begin(direct, range.prefix(), range.timeout());
        return new UndoNotice(deletion, deletion.retention(), client instanceof OpenTransaction);
    }

    /** Call it after keys may have been deleted. Prints the command, and returns the fields for JSON output. */
    Map<String, Object> after(Console console) {
        if (deletion == null) {
            return Map.of();
        }
        String id;
        try {
            id = (awaitsCommit ? deletion : deletion.end()).id();
        } catch (RingKvException e) {
            if (e.code() == ErrorCode.HISTORY_GONE) {
                console.warn("A shard has already dropped a part of this deletion from its history. "
                        + UndeleteCommand.RESTORE_THE_REST + ".");
                return Map.of();
            }
            // The id without an end also covers the deletion.
            id = deletion.id();
        }
        if (!console.json()) {
            console.say("To undo this" + (awaitsCommit ? " after the commit" : "") + ", run within "
                    + DurationText.format(retention.truncatedTo(ChronoUnit.SECONDS))
                    + ", or sooner under heavy writes:");
            console.say("  ringkv undelete " + id);
        }
        return ImmutableMap.of("undoId", id, "undoMillis", retention.toMillis());
    }
}
