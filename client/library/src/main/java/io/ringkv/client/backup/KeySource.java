package io.ringkv.client.backup;

import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;

/**
 * Keys that share one sequence of revisions: the native keys of a token range, or a keyspace.
 *
 * @param range the full circle for a keyspace
 * @param keyspace empty for native keys
 * @param id of the keyspace. One that is created again is another source
 */
public record KeySource(TokenRange range, String keyspace, long id) {
    public static KeySource of(TokenRange range) {
        return new KeySource(range, "", 0);
    }

    public static KeySource of(KeyspaceRecord keyspace) {
        return new KeySource(TokenRange.fullCircle(), keyspace.getName(), keyspace.getId());
    }

    public static KeySource of(ArchiveRecord.Source message) {
        return new KeySource(
                ShardMapMessages.fromMessage(message.getRange()), message.getKeyspace(), message.getKeyspaceId());
    }

    public ArchiveRecord.Source toMessage() {
        return ArchiveRecord.Source.newBuilder()
                .setRange(ShardMapMessages.toMessage(range))
                .setKeyspace(keyspace)
                .setKeyspaceId(id)
                .build();
    }

    public boolean isNative() {
        return keyspace.isEmpty();
    }

    /** Whether the other source is this one, or was split off it. */
    public boolean contains(KeySource other) {
        return id == other.id && keyspace.equals(other.keyspace) && range.contains(other.range);
    }

    /** Whether an entry of a source that contains this one belongs here. */
    public boolean owns(Entry entry) {
        return range.isFullCircle()
                || range.contains(KeyHash.token(entry.getKey().toByteArray()));
    }

    @Override
    public String toString() {
        return isNative() ? "the token range " + range : "the keyspace " + keyspace;
    }
}
