package io.ringkv.server.engine;

import com.google.common.collect.Comparators;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.LoadOp;
import io.ringkv.server.log.EntryFormatException;
import io.ringkv.server.log.LogEntry;
import io.ringkv.server.log.OperationCursor;
import io.ringkv.server.log.Protobuf;
import io.ringkv.server.shard.InternalKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Recognizes the entries of a restore whose records can go straight into a table. Pure. */
final class SortedLoads {
    private SortedLoads() {}

    /**
     * The first internal key of an entry that has only LOADs with {@code more_in_order}, and ascending keys; null for any other entry.
     * Applying such an entry reads and writes no user's key but those that it loads.
     */
    static byte @Nullable [] firstKey(byte[] entry) {
        List<byte[]> keys = new ArrayList<>();
        try {
            for (OperationCursor operation = LogEntry.parse(entry).operations(); operation.next(); ) {
                LoadOp load = operation.type() == Opcode.LOAD
                        ? Protobuf.aliasedBody(LoadOp.parser(), operation)
                        : LoadOp.getDefaultInstance();
                if (!load.getMoreInOrder()) {
                    return null;
                }
                load.getEntriesList().forEach(record -> keys.add(InternalKey.data(record.getKey())));
            }
        } catch (EntryFormatException | RuntimeException malformed) {
            // Applying the entry reports it.
            return null;
        }
        return !keys.isEmpty() && Comparators.isInStrictOrder(keys, Arrays::compareUnsigned) ? keys.get(0) : null;
    }
}
