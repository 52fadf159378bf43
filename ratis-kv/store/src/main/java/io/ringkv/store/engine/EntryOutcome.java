package io.ringkv.store.engine;

import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Outcomes of all operations of one applied entry, in entry order.
 *
 * @param position the entry's log position
 * @param revision of the shard after it; 0 = there is no shard yet
 * @param operations one outcome per operation
 * @param times null unless this replica leads
 */
public record EntryOutcome(
        Position position,
        long revision,
        List<OperationOutcome> operations,
        @Nullable EntryTimes times) {
    public EntryOutcome {
        operations = List.copyOf(operations);
    }

    public EntryOutcome(Position position, long revision, List<OperationOutcome> operations) {
        this(position, revision, operations, null);
    }

    public EntryOutcome with(EntryTimes measured) {
        return new EntryOutcome(position, revision, operations, measured);
    }
}
