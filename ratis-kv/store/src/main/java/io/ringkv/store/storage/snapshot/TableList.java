package io.ringkv.store.storage.snapshot;

import io.ringkv.shard.Digest;
import io.ringkv.shard.InternalCounts;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * The section that makes a snapshot file a manifest: it names the tables that hold the records, and has what would
 * otherwise be counted while the records are read.
 *
 * @param tables newest first
 */
public record TableList(Digest recordDigest, InternalCounts counts, List<Name> tables) {
    /**
     * One table.
     *
     * @param number that of its file in the store's directory, or {@link #IN_NO_STORE}
     * @param fingerprint a hash of its records
     */
    public record Name(long number, long fingerprint) {
        /** The number of all tables of a spare snapshot. A store numbers its tables from 1. */
        public static final long IN_NO_STORE = 0;
    }

    /**
     * A key range of a table that is still in use. From feature level 4 a manifest has these, newest first.
     *
     * @param table its position in the list of tables
     * @param end exclusive
     * @param obsoleteEntries the estimate for the whole table
     */
    public record Range(int table, byte[] from, byte[] end, long obsoleteEntries) {
        void encode(ByteWriter out) {
            out.writeVarint(table);
            out.writeVarint(from.length).writeBytes(from);
            out.writeVarint(end.length).writeBytes(end);
            out.writeVarint(obsoleteEntries);
        }

        static Range decode(ByteReader in) {
            return new Range(
                    (int) in.readVarint(),
                    in.readBytes(in.readLength()),
                    in.readBytes(in.readLength()),
                    in.readVarint());
        }
    }

    void encode(ByteWriter out) {
        out.writeLong(recordDigest.high()).writeLong(recordDigest.low());
        out.writeVarint(counts.records())
                .writeVarint(counts.historyBytes())
                .writeVarint(counts.indexEntries())
                .writeVarint(counts.leases());
        tables.forEach(table -> out.writeVarint(table.number).writeLong(table.fingerprint));
    }

    static TableList decode(ByteReader in) {
        Digest digest = new Digest(in.readLong(), in.readLong());
        InternalCounts counts = new InternalCounts(in.readVarint(), in.readVarint(), in.readVarint(), in.readVarint());
        List<Name> tables = new ArrayList<>();
        while (in.remaining() > 0) {
            tables.add(new Name(in.readVarint(), in.readLong()));
        }
        return new TableList(digest, counts, tables);
    }
}
