package io.ringkv.shard.history;

import io.ringkv.rpc.ChangeType;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;
import java.util.Objects;

/**
 * A record that a later revision has replaced or deleted.
 *
 * @param replacedAt that revision
 * @param replacedBy what it did
 * @param record the record as it was
 * @param isDeletedAgain whether a request has tried to delete the key after that deletion
 */
public record OldVersion(long replacedAt, ChangeType replacedBy, byte[] record, boolean isDeletedAgain) {
    private static final int DELETED_AGAIN = 0x40;

    public OldVersion(long replacedAt, ChangeType replacedBy, byte[] record) {
        this(replacedAt, replacedBy, record, false);
    }

    public static OldVersion parse(byte[] bytes) {
        ByteReader in = new ByteReader(bytes);
        long replacedAt = in.readVarint();
        int type = in.readByte();
        return new OldVersion(
                replacedAt,
                Objects.requireNonNull(ChangeType.forNumber(type & ~DELETED_AGAIN)),
                in.readBytes(in.remaining()),
                (type & DELETED_AGAIN) != 0);
    }

    public byte[] encode() {
        return new ByteWriter(ByteWriter.varintBytes(replacedAt) + 1 + record.length)
                .writeVarint(replacedAt)
                .writeByte(replacedBy.getNumber() | (isDeletedAgain ? DELETED_AGAIN : 0))
                .writeBytes(record)
                .toByteArray();
    }
}
