package io.ringkv.server.shard.history;

import io.ringkv.rpc.ChangeType;
import io.ringkv.server.log.ByteReader;
import io.ringkv.server.log.ByteWriter;
import java.util.Objects;

/**
 * A record that a later revision has replaced or deleted.
 *
 * @param replacedAt that revision
 * @param replacedBy what it did
 * @param record the record as it was
 */
public record OldVersion(long replacedAt, ChangeType replacedBy, byte[] record) {
    public static OldVersion parse(byte[] bytes) {
        ByteReader in = new ByteReader(bytes);
        return new OldVersion(
                in.readVarint(),
                Objects.requireNonNull(ChangeType.forNumber(in.readByte())),
                in.readBytes(in.remaining()));
    }

    public byte[] encode() {
        return new ByteWriter(ByteWriter.varintBytes(replacedAt) + 1 + record.length)
                .writeVarint(replacedAt)
                .writeByte(replacedBy.getNumber())
                .writeBytes(record)
                .toByteArray();
    }
}
