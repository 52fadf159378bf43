package io.ringkv.store.query;

import com.google.protobuf.ByteString;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.split.SplitOperations;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.PurgeOp;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Reads a split's parent in slices: for the child's first snapshot, and for the purge. */
public final class SplitQueries {
    private static final int SLICE_RECORDS = 2_000;
    private static final long SLICE_BYTES = 1L << 20;

    private SplitQueries() {}

    /**
     * Some records, in order.
     *
     * @param next the key at which the next slice starts; empty after the last
     */
    public record Slice(List<Map.Entry<byte[], byte[]>> records, byte[] next) {}

    /** Reads a slice of one kind from a key on, and keeps what the selection returns for each record. */
    public static Slice slice(ShardView view, byte[] from, BiFunction<byte[], byte[], byte @Nullable []> selection) {
        List<Map.Entry<byte[], byte[]>> records = new ArrayList<>();
        StoreCursor cursor = view.cursor(from, null);
        long bytes = 0;
        for (int step = 0; cursor.next(); step++) {
            byte[] key = cursor.key();
            if (step == SLICE_RECORDS || bytes >= SLICE_BYTES || key[0] != from[0]) {
                return new Slice(records, key);
            }
            byte[] selected = selection.apply(key, cursor.record());
            if (selected != null) {
                records.add(Map.entry(key, selected));
            }
            bytes += key.length + cursor.record().length;
        }
        return new Slice(records, new byte[0]);
    }

    /** The next PURGE of a shard that is purging. */
    public static PurgeOp nextPurge(ShardView view) {
        ControlRecord control = view.summary().control();
        ByteString from = control.getSplit().getPurgeFrom();
        Slice slice = slice(
                view,
                from.isEmpty() ? new byte[] {InternalKey.DATA} : from.toByteArray(),
                (key, record) -> SplitOperations.isLeftOver(key, view.meta().range(), control) ? key : null);
        PurgeOp.Builder purge = PurgeOp.newBuilder()
                .setRevision(control.getSplit().getRevision())
                .setFrom(from)
                .setNext(ByteString.copyFrom(slice.next()));
        slice.records().forEach(record -> purge.addKeys(ByteString.copyFrom(record.getKey())));
        return purge.build();
    }
}
