package io.ringkv.shard.history;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ArchivedPoint;
import io.ringkv.rpc.CutResult;
import io.ringkv.rpc.Timelines;
import io.ringkv.rpc.Timelines.Timeline;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.RecordChanges;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shardlog.EntryHeader;
import io.ringkv.shardlog.proto.ControlRecord;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records under which leader a shard consumed which revisions, from its first CUT on, and the newest point of an
 * archive.
 *
 * <p>Invariant: two states with the same timeline at a revision have the same history up to it. A cluster that returns
 * to a cold copy repeats terms and revisions, but it elects leaders first, and a timeline's id covers the clocks of its
 * first entry.
 */
public final class TimelineLog {
    /** A backup that has missed more elections has no proof, and copies the keys again. */
    private static final int TIMELINES_MAX = 16;

    private final RecordChanges changes;
    private @Nullable EntryHeader header;
    private long term;

    public TimelineLog(RecordChanges changes) {
        this.changes = changes;
    }

    public static Timelines of(ShardMeta meta, ControlRecord control) {
        return Timelines.newBuilder()
                .setRange(ShardMapMessages.toMessage(meta.range()))
                .setRevision(meta.revision())
                .addAllTimelines(control.getTimelinesList())
                .build();
    }

    /** Begins a timeline if this is the first entry of a leader. */
    public void beginEntry(EntryHeader entryHeader, long raftTerm) {
        header = entryHeader;
        term = raftTerm;
        if (control().getTimelinesCount() > 0 && control().getTimelineLeadership() != leadership()) {
            begin();
        }
    }

    /** Adds the body to the outcome of a successful CUT. */
    public OperationOutcome describe(OperationOutcome cut) {
        if (!Feature.TIMELINES.isActive(changes.meta().level())) {
            return cut;
        }
        if (control().getTimelinesCount() == 0) {
            begin();
        }
        CutResult result = CutResult.newBuilder()
                .setTimelines(of(changes.meta(), control()).toBuilder().setRevision(cut.revision()))
                .setWallTimeMillis(changes.wallTimeMillis())
                .build();
        return new OperationOutcome(ErrorCode.OK, cut.revision(), cut.number(), 0, result.toByteArray(), 0, false);
    }

    public OperationOutcome archived(ArchivedPoint point) {
        changes.setControl(control().toBuilder().setArchived(point));
        return OperationOutcome.ok(changes.revision(), 0);
    }

    private void begin() {
        List<Timeline> earlier = control().getTimelinesList();
        int start = Math.max(0, earlier.size() + 1 - TIMELINES_MAX);
        // No reader can continue below the floor, and replies are smaller without those timelines.
        long floor = Math.min(control().getHistoryFloor(), FeedPins.floorOf(control()));
        while (start + 1 < earlier.size() && earlier.get(start + 1).getAfterRevision() < floor) {
            start++;
        }
        changes.setControl(control().toBuilder()
                .clearTimelines()
                .addAllTimelines(earlier.subList(start, earlier.size()))
                .addTimelines(Timeline.newBuilder().setId(newId()).setAfterRevision(changes.revision()))
                .setTimelineLeadership(leadership()));
    }

    /** The id of a timeline that begins with this entry. */
    public long newId() {
        EntryHeader first = Objects.requireNonNull(header);
        return hash(
                leadership(), changes.revision(), first.wallTimeMillis(), first.shardTimeMillis(), first.proposer());
    }

    /** The child of a split and a recovered shard count their terms from 1 again. */
    public long leadership() {
        return hash(changes.meta().shard().value(), changes.meta().incarnation(), term);
    }

    private static long hash(long... numbers) {
        Hasher hasher = Hashing.murmur3_128().newHasher();
        for (long number : numbers) {
            hasher.putLong(number);
        }
        return hasher.hash().asLong();
    }

    private ControlRecord control() {
        return changes.state().control();
    }
}
