package io.ringkv.shard.history;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.RetainOp;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.RecordChanges;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.ControlRecord.Pin;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The pins of a continuous backup. They ask each replica to keep the changes of native keys in its feed, and turn on no
 * history. They hold back the history of keyspaces as the pins of other cuts do, and no longer than those.
 */
public final class FeedPins {
    /**
     * So that a backup which runs every hour continues. It decides the result of a log, so a change needs a new feature
     * level.
     */
    private static final long PIN_MILLIS = 75 * 60_000;

    private final RecordChanges changes;

    public FeedPins(RecordChanges changes) {
        this.changes = changes;
    }

    /** The revision after which the replicas should have all changes; {@link Long#MAX_VALUE} if nothing reads them. */
    public static long floorOf(ControlRecord control) {
        long floor = Long.MAX_VALUE;
        for (Pin pin : control.getFeedPinsList()) {
            floor = Math.min(floor, pin.getRevision());
        }
        return floor;
    }

    /** Whether the next entry will remove a pin. */
    public static boolean hasLapsed(ControlRecord control, long now) {
        return control.getFeedPinsCount() > 0 && control.getFeedPins(0).getUntilMillis() < now;
    }

    /** The pins that were renewed recently enough to hold back keyspaces, whose history costs much more than a feed. */
    public static Stream<Pin> holdingKeyspaces(ControlRecord control, long now) {
        return control.getFeedPinsList().stream()
                .filter(pin -> pin.getUntilMillis() - PIN_MILLIS + HistoryLog.PIN_MILLIS >= now);
    }

    /** Below this level, the shard gives such a backup its history. */
    public boolean areAllowed() {
        return Feature.FEEDS.isActive(changes.meta().level());
    }

    public OperationOutcome retain(RetainOp operation) {
        if (operation.getPin() != 0) {
            if (pins().stream().noneMatch(pin -> pin.getRevision() == operation.getPin())) {
                return OperationOutcome.of(ErrorCode.HISTORY_GONE);
            }
            pin(operation.getPin());
        }
        if (operation.getUnpin() != 0) {
            keep(pin -> pin.getRevision() != operation.getUnpin());
        }
        return OperationOutcome.ok(changes.revision(), 0);
    }

    /** The pins are in the order of their renewals. At the limit, the first one lapses. */
    public void pin(long revision) {
        ControlRecord.Builder control = changes.state().control().toBuilder().clearFeedPins();
        Pin.Builder renewed = Pin.newBuilder().setRevision(revision).setSinceMillis(changes.now());
        for (Pin pin : pins()) {
            if (pin.getRevision() == revision) {
                renewed = pin.toBuilder();
            } else {
                control.addFeedPins(pin);
            }
        }
        if (control.getFeedPinsCount() == HistoryLog.PINS_MAX) {
            control.removeFeedPins(0);
        }
        changes.setControl(control.addFeedPins(renewed.setUntilMillis(changes.now() + PIN_MILLIS)));
    }

    public void endEntry() {
        if (!pins().isEmpty() && hasLapsed(changes.state().control(), changes.now())) {
            keep(pin -> pin.getUntilMillis() >= changes.now());
        }
    }

    /** For a shard that skips revisions. */
    public void dropAll() {
        keep(pin -> false);
    }

    private void keep(Predicate<Pin> isKept) {
        if (pins().isEmpty()) {
            return;
        }
        ControlRecord.Builder control = changes.state().control().toBuilder()
                .clearFeedPins()
                .addAllFeedPins(pins().stream().filter(isKept).toList());
        changes.setControl(
                control.getFeedPinsCount() > 0 || control.getHistoryOn() ? control : control.clearRoomBytes());
    }

    private List<Pin> pins() {
        return changes.state().control().getFeedPinsList();
    }
}
