package io.ringkv.shard.history;

import io.ringkv.shard.InternalKey;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;
import io.ringkv.shardlog.proto.ChangeRecord;
import org.jspecify.annotations.Nullable;

/** The internal keys of change records, old versions and the steps of bulk deletions. See docs/internals/formats.md. */
public final class HistoryKeys {
    private static final int VERSIONS = 1;
    private static final int PREFIX_BYTES = 2;
    private static final int TERMINATOR_BYTES = 2;

    private HistoryKeys() {}

    /** The key of the {@link ChangeRecord} of a revision. */
    public static byte[] change(long revision) {
        return InternalKey.of(InternalKey.HISTORY, 0, InternalKey.number(revision));
    }

    /** The key of a {@link DeletionStep}. */
    public static byte[] step(long revision, int range) {
        return InternalKey.of(InternalKey.DELETION, 0, InternalKey.number(revision), new byte[] {(byte) range});
    }

    /** The revision in the key of a change record or a step. */
    public static long revisionOf(byte[] key) {
        return new ByteReader(key, PREFIX_BYTES, Long.BYTES).readLong();
    }

    /** The key of an old version. Versions are sorted by user key, and then newest first. */
    public static byte[] version(byte[] userKey, long modRevision) {
        ByteWriter out = new ByteWriter(PREFIX_BYTES + userKey.length + TERMINATOR_BYTES + Long.BYTES);
        out.writeByte(InternalKey.HISTORY).writeByte(VERSIONS);
        for (byte next : userKey) {
            out.writeByte(next);
            if (next == 0) {
                out.writeByte(0xff);
            }
        }
        return out.writeShort(0).writeLong(~modRevision).toByteArray();
    }

    /** The user key of an old version; null for any other internal key. */
    public static byte @Nullable [] userKeyOf(byte[] key) {
        if (key[0] != InternalKey.HISTORY || key[1] != VERSIONS) {
            return null;
        }
        int end = key.length - Long.BYTES - TERMINATOR_BYTES;
        ByteWriter out = new ByteWriter(end - PREFIX_BYTES);
        for (int at = PREFIX_BYTES; at < end; at += key[at] == 0 ? 2 : 1) {
            out.writeByte(key[at]);
        }
        return out.toByteArray();
    }
}
