package io.ringkv.shard;

import com.google.protobuf.ByteString;
import io.ringkv.common.collect.PersistentMap;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ControlRecord;
import java.util.Comparator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All replicated state of a shard except the records, which are in a store. Changed by {@code ShardApplier}, and while
 * it is loaded from a snapshot or manifest. Not thread-safe.
 */
public final class ShardState {

    private final DigestSum sessionDigest = new DigestSum();
    private final SessionTable sessions = new SessionTable(sessionDigest);
    private DigestSum recordDigest = new DigestSum();
    private @Nullable ShardMeta meta;
    private long keys;
    private final TransactionTable transactions = new TransactionTable();
    private final RecentLeases attachedLeases = new RecentLeases();
    private final RecentLeases endedLeases = new RecentLeases();
    private ControlRecord control = ControlRecord.getDefaultInstance();
    private InternalCounts internal = InternalCounts.NONE;
    private PersistentMap<Token, KeyspaceRecord> keyspaces = new PersistentMap<>(Comparator.comparingLong(Token::bits));

    private long lastDeleteRevision;
    private ChangedKeys lastChanges = ChangedKeys.NONE;
    private long dataBytes;

    /** Identity, range, epochs and counters; null before CREATE_SHARD. */
    public @Nullable ShardMeta meta() {
        return meta;
    }

    public SessionTable sessions() {
        return sessions;
    }

    /** Number of live records. */
    public long keys() {
        return keys;
    }

    public InternalCounts internalCounts() {
        return internal;
    }

    /** Sets the counts for a store that was closed cleanly. */
    public void restoreInternalCounts(InternalCounts counts) {
        internal = counts;
    }

    public TransactionTable transactions() {
        return transactions;
    }

    /** The control record; it has no fields if the store has none. */
    public ControlRecord control() {
        return control;
    }

    public RecentLeases attachedLeases() {
        return attachedLeases;
    }

    public RecentLeases endedLeases() {
        return endedLeases;
    }

    /**
     * The records of the keyspaces, including deleted ones and those that a split has handed over. Later changes do not
     * show in it.
     */
    public Map<Token, KeyspaceRecord> keyspaces() {
        return keyspaces;
    }

    public ShardSummary summary() {

        return new ShardSummary(
                control,
                internal,
                lastDeleteRevision,
                transactions,
                attachedLeases.view(),
                endedLeases.view(),
                lastChanges,
                keyspaces);
    }

    public void noteChanges(ChangedKeys changed) {
        lastChanges = changed;
    }

    public void noteDelete(long revision) {
        lastDeleteRevision = revision;
    }

    /** Bytes of internal keys and records. */
    public long dataBytes() {
        return dataBytes;
    }

    /** Digest of everything: records, sessions, meta. */
    public Digest digest() {
        return digestOf(contentsDigest(), meta);
    }

    /** Digest of records and sessions. */
    public Digest contentsDigest() {
        return recordDigest.value().plus(sessionDigest.value());
    }

    /** Digest of everything, from that of the contents. */
    public static Digest digestOf(Digest contents, @Nullable ShardMeta meta) {
        DigestSum sum = new DigestSum(contents);
        if (meta != null) {
            addMeta(sum, meta);
        }
        return sum.value();
    }

    /** Counts a meta into a digest, as {@link #digest} does. */
    public static void addMeta(DigestSum sum, ShardMeta meta) {
        sum.add(new byte[] {InternalKey.META}, ShardMetaCodec.encode(meta));
    }

    /** Digest of the records alone. */
    public Digest recordDigest() {
        return recordDigest.value();
    }

    /** Sets what is known of the records of a store that was closed cleanly. */
    public void restoreRecords(Digest digest, long newKeys, long newDataBytes) {
        recordDigest = new DigestSum(digest);
        keys = newKeys;
        dataBytes = newDataBytes;
    }

    /** Counts staged records, none of whose keys the state has. */
    public void countStaged(StagedRecords staged) {
        restoreRecords(
                recordDigest().plus(new Digest(staged.getDigestHigh(), staged.getDigestLow())),
                keys + staged.getKeys() + staged.getIndexEntries(),
                dataBytes + staged.getBytes());
        internal = new InternalCounts(
                internal.records() + staged.getIndexEntries(),
                internal.historyBytes(),
                internal.indexEntries() + staged.getIndexEntries(),
                internal.leases());
    }

    /** Sets the meta as loaded or changed. */
    public void setMeta(ShardMeta newMeta) {
        // What was deleted before the state was loaded is not known.
        lastDeleteRevision = meta == null ? newMeta.revision() : lastDeleteRevision;
        meta = newMeta;
    }

    /**
     * Counts a record that is now in the store.
     *
     * @param old the record it replaces, or null
     * @param record the new record, or null when the key is now gone
     */
    public void countRecord(byte[] key, byte @Nullable [] old, byte @Nullable [] record) {
        if (key[0] != InternalKey.DATA) {
            if (old != null) {
                internal = internal.plus(-1, key, old);
                cache(key, old, false);
            }
            if (record != null) {
                internal = internal.plus(1, key, record);
                cache(key, record, true);
            }
        }
        if (old != null) {
            recordDigest.remove(key, old);
            keys--;
            dataBytes -= key.length + old.length;
        }
        if (record != null) {
            recordDigest.add(key, record);
            keys++;
            dataBytes += key.length + record.length;
        }
    }

    /**
     * Follows the records that are also kept on the heap: those of the kinds from INTENT to META, and KEYSPACE. Counts
     * leases.
     */
    public void cache(byte[] key, byte[] record, boolean added) {
        if (key[0] == InternalKey.META) {
            control = added ? Protobuf.stored(ControlRecord.parser(), record) : ControlRecord.getDefaultInstance();
        } else if (key[0] == InternalKey.INTENT || key[0] == InternalKey.COMMIT) {
            transactions.index(key, record, added);
        } else if (key[0] == InternalKey.KEYSPACE) {
            keyspaces = keyspaces.with(
                    InternalKey.keyspaceTokenOf(key), added ? Protobuf.stored(KeyspaceRecord.parser(), record) : null);
        } else if (key[0] == InternalKey.LEASE && key.length == InternalKey.DATA_PREFIX_BYTES + Limits.LEASE_ID_BYTES) {
            sessions.usage()
                    .leases()
                    .add(TableUsage.userOf(ByteString.copyFrom(InternalKey.userKey(key))), added ? 1 : -1);
        }
    }
}
