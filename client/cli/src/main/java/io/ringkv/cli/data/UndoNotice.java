package io.ringkv.cli.data;

import io.ringkv.cli.command.Console;
import io.ringkv.client.Deletion;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Transaction;
import io.ringkv.client.UndoOffer;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.DurationText;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Tells the user whether and how the deletion of a prefix can be undone. */
final class UndoNotice {
    private static final int PAUSE_SECONDS = 10;

    private final RingKvClient client;
    private final Console console;
    private final boolean awaitsCommit;
    private Duration timeout = Duration.ZERO;
    private boolean hasWarned;

    UndoNotice(RingKvClient client, Console console) {
        this.client = client instanceof OpenTransaction open ? open.outside() : client;
        this.console = console;
        this.awaitsCommit = client instanceof OpenTransaction;
    }

    /**
     * Call it before the deletion of each range. Returns whether the range has keys.
     *
     * @param pauses whether a person may be watching, who needs time to react to a warning
     */
    boolean before(ScanRequest range, boolean pauses) {
        timeout = range.timeout();
        try (Scan first = client.blocking().scan(range.withKeysOnly(true).withLimit(1))) {
            if (!first.hasNext()) {
                return false;
            }
        }
        if (!Deletion.fitsHistory(client, range)) {
            hasWarned = true;
            console.warn(
                    "This deletion is too large to be undone: a shard has no room to keep its values. Only a backup can bring all keys back.");
            if (pauses) {
                pause();
            }
        }
        return true;
    }

    private void pause() {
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

    /** Like {@link #after(UndoOffer)}, for a transaction that has committed, or that the shell will commit. */
    Map<String, Object> after(Transaction transaction) {
        Optional<String> id = transaction.deletionId();
        if (awaitsCommit && id.isPresent() && !hasWarned) {
            return after(
                    new UndoOffer(id, Deletion.of(client, id.get(), timeout).retention(), Optional.empty()));
        }
        return awaitsCommit && hasWarned
                ? Map.of()
                : after(transaction.undoOffer().join());
    }

    /**
     * Call it after keys were deleted. Prints the command that undoes that, or why there is none, and returns the
     * fields for JSON output.
     */
    Map<String, Object> after(UndoOffer offer) {
        if (offer.isUndoable() && !console.json()) {
            console.say("To undo this" + (awaitsCommit ? " after the commit" : "") + ", run within "
                    + timeLeft(offer.within()) + ", or sooner if the disks fill up:");
            console.say("  ringkv undelete " + offer.id().orElseThrow());
        } else if (!offer.isUndoable() && !hasWarned) {
            console.warn("This deletion cannot be undone as a whole, because "
                    + offer.obstacle().orElseThrow() + ".");
        }
        return offer.toJsonFields();
    }

    /** In whole seconds, and from two minutes on in whole minutes. */
    static String timeLeft(Duration exact) {
        Duration seconds = exact.plusMillis(999).truncatedTo(ChronoUnit.SECONDS);
        return DurationText.format(seconds.toMinutes() < 2 ? seconds : seconds.truncatedTo(ChronoUnit.MINUTES));
    }

    /** Call it after a deletion has failed midway. */
    void afterFailure(UndoOffer recorded) {
        recorded.id()
                .ifPresent(id -> console.warn("To bring back those that the history has, run: ringkv undelete " + id));
    }
}
