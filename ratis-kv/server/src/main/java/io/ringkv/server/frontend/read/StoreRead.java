package io.ringkv.server.frontend.read;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.engine.ScanPage;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.engine.StoredRecord;
import io.ringkv.server.frontend.RangeCheck;
import io.ringkv.server.frontend.RedirectHints;
import io.ringkv.server.frontend.Refusal;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.ReadResultWriter;
import io.ringkv.server.frontend.codec.ScanFields;
import io.ringkv.server.shard.ShardMeta;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a replica's state and builds the reply.
 *
 * <p>The range and the revision are taken from the state <em>after</em> the records: so the range was in force when
 * they were read (if its epoch is still that of before), and the revision is at least that of what was read. A client
 * that presents it elsewhere sees no older state there; the revision from before could have let it go back in time.
 */
final class StoreRead {
    private static final int ATTEMPTS = 3;

    private StoreRead() {}

    /**
     * Executes a read.
     *
     * @param heapOnly whether the store must not be touched
     * @return null if the read is confined to the heap and needs the store
     */
    static @Nullable EncodedReply answer(
            OperationType type, OperationBody body, ShardReader reader, RedirectHints records, boolean heapOnly) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            ShardMeta before = reader.meta();
            if (before == null) {
                break;
            }
            Refusal outside = RangeCheck.check(body, before, records);
            if (outside != null) {
                return EncodedReply.of(outside);
            }
            Found found = heapOnly ? readHeap(type, body, reader) : read(type, body, reader);
            if (found == null) {
                return null;
            }
            ShardMeta after = reader.meta();
            if (after != null && after.rangeEpoch() == before.rangeEpoch()) {
                return found.answer(after.revision());
            }
        }
        return EncodedReply.of(Refusal.of(
                ErrorCode.UNAVAILABLE, "The shard's token range is not known on this server yet, or is changing"));
    }

    private static @Nullable Found readHeap(OperationType type, OperationBody body, ShardReader reader) {
        if (type == OperationType.OPERATION_TYPE_SCAN) {
            return body.scan().empty() ? scan(body.scan(), reader) : null;
        }
        List<@Nullable StoredRecord> stored = reader.multiGetFromHeap(body.keys(), Limits.MAX_PAGE_BYTES);
        if (stored == null) {
            return null;
        }
        return type == OperationType.OPERATION_TYPE_GET ? get(body, stored.get(0)) : multiGet(body, stored);
    }

    private static Found read(OperationType type, OperationBody body, ShardReader reader) {
        return switch (type) {
            case OPERATION_TYPE_GET -> get(body, reader.get(body.key(0)));
            case OPERATION_TYPE_MULTI_GET -> multiGet(body, reader.multiGet(body.keys(), Limits.MAX_PAGE_BYTES));
            case OPERATION_TYPE_SCAN -> scan(body.scan(), reader);
            default -> throw new IllegalArgumentException("operation type: " + type + " (expected: a read)");
        };
    }

    private static Found get(OperationBody body, @Nullable StoredRecord stored) {
        return stored == null
                ? EncodedReply::absent
                : revision ->
                        EncodedReply.found(new ReadResultWriter(List.of(stored), body.valuesWanted(), null), revision);
    }

    private static Found multiGet(OperationBody body, @Nullable List<@Nullable StoredRecord> stored) {
        if (stored == null) {
            Refusal tooLarge = Refusal.of(
                    ErrorCode.FRAME_TOO_LARGE,
                    "The records of the " + body.keyCount() + " keys take more than " + Limits.MAX_PAGE_BYTES
                            + " bytes, the limit of one reply; ask for fewer keys");
            return revision -> EncodedReply.of(tooLarge);
        }
        List<StoredRecord> present = new ArrayList<>(stored.size());
        for (StoredRecord each : stored) {
            if (each != null) {
                present.add(each);
            }
        }
        return revision -> EncodedReply.found(new ReadResultWriter(present, true, null), revision);
    }

    private static Found scan(ScanFields scan, ShardReader reader) {
        if (scan.empty()) {
            return revision -> EncodedReply.found(new ReadResultWriter(List.of(), false, null), revision);
        }
        ScanPage page = reader.scan(scan.range());
        return revision -> EncodedReply.found(
                new ReadResultWriter(page.records(), !scan.keysOnly(), page.next()), page.revision());
    }

    /** What was read, to be completed by the revision. */
    private interface Found {
        EncodedReply answer(long revision);
    }
}
