package io.ringkv.store.salvage;

import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.expiry.ExpiryOperations;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shardlog.proto.LeaseRecord;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.KeyRangeSet;
import io.ringkv.store.storage.table.StoreBuilder;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/**
 * The part of a {@link StoreSalvage} for one keyspace that has lost records: it drops the history, and rebuilds the
 * index and the counts.
 */
final class KeyspaceSalvage {
    /**
     * Twice the log that a recovery usually replays. Nearer to its quota, a keyspace may have refused a write for which
     * the loss makes room.
     */
    private static final long QUOTA_MARGIN_BYTES = 128L << 20;

    private final StoreBuilder store;
    private final DataLossTracker loss;
    private final KeyspaceRanges ranges;
    private final KeyspaceKeys keys;
    private final KeyspaceRecord.Builder description;

    private KeyspaceSalvage(StoreBuilder store, DataLossTracker loss, Token token) {
        this.loss = loss;
        this.store = store;
        this.ranges = new KeyspaceRanges(token);
        this.keys = ranges.keys();
        this.description =
                store.state().keyspaces().getOrDefault(token, KeyspaceRecord.getDefaultInstance()).toBuilder();
    }

    static void runAll(StoreBuilder store, KeyRangeSet lost, DataLossTracker loss) throws IOException {
        Set<Token> tokens = new HashSet<>(store.state().keyspaces().keySet());
        KeyRange rest = KeyRange.ofKind(InternalKey.KEYSPACE_CONTENT);
        for (byte[] key = store.firstKey(rest); key != null; key = store.firstKey(rest)) {
            tokens.add(InternalKey.keyspaceTokenOf(key));
            rest = new KeyRange(
                    new KeyspaceRanges(InternalKey.keyspaceTokenOf(key))
                            .of(KeyRange.ALL)
                            .end(),
                    rest.end());
        }
        if (lost.intersects(KeyRange.ofKind(InternalKey.KEYSPACE))) {
            loss.note("limits of keyspaces, and any keyspace that is no longer listed");
        }
        for (Token token : tokens) {
            new KeyspaceSalvage(store, loss, token).run(lost);
        }
    }

    private void run(KeyRangeSet lost) throws IOException {
        if (lost.contains(keys.description())) {
            // It may have had a deletion under way, whose keys return.
            loss.add(ranges.of(KeyRange.ALL));
            recreateDescription();
        }
        loss.addKeyspace(ranges.token(), description.getName(), description.getRevision());
        if (description.getName().isEmpty()) {
            store.remove(ranges.of(KeyRange.ALL));
        } else if (lost.contains(keys.description()) || lost.intersects(ranges.of(KeyRange.ALL))) {
            if (description.getSweepsCount() > 0
                    || (lost.intersects(ranges.userKeys())
                            && description.getDataBytes() + QUOTA_MARGIN_BYTES
                                    > description.getLimits().getQuotaBytes())) {
                loss.doubtAllWrites(ranges.token());
            }
            rebuild();
        }
    }

    /**
     * Without {@link io.ringkv.store.storage.snapshot.VitalRecords}, the description is an older one or none. A token
     * does not tell its name.
     */
    private void recreateDescription() {
        if (description.getName().isEmpty()
                && ranges.token().equals(KeyspaceMessages.tokenOf(KeyspaceMessages.DEFAULT_NAME))) {
            description
                    .setName(KeyspaceMessages.DEFAULT_NAME)
                    .setId(ranges.token().bits())
                    .setLimits(KeyspaceMessages.DEFAULT_LIMITS)
                    .setRevision(1);
        }
        if (description.getState() == KeyspaceRecord.State.DELETED && store.firstKey(ranges.of(KeyRange.ALL)) != null) {
            description.setState(KeyspaceRecord.State.OPEN);
        }
    }

    private void rebuild() throws IOException {
        store.remove(ranges.of(KeyRange.ofKind(InternalKey.HISTORY)));
        store.remove(ranges.of(KeyRange.ofKind(InternalKey.INDEX)));
        store.forEach(ranges.userKeys(), this::rebuildKey);
        long revision = description.getRevision();
        description
                .setCompacted(revision)
                .setFloor(revision)
                .setTrimmed(revision)
                .clearPins()
                .clearTrimFrom();
        description.clearSweeps().clearSweepMillis().clearPurgeFrom();
        description
                .clearKeys()
                .clearLeases()
                .clearDataBytes()
                .clearHistoryBytes()
                .clearStoredBytes();
        store.forEach(ranges.of(KeyRange.ALL), this::count);
        store.set(keys.description(), description.build().toByteArray());
    }

    /** Completes the sweeps, because they would move their keys into history that is already trimmed. */
    private void rebuildKey(byte[] key, byte[] stored) throws IOException {
        byte[] inner = KeyspaceKeys.inner(key);
        DataRecord record = DataRecord.parse(stored);
        description.setRevision(Math.max(description.getRevision(), record.modRevision()));
        if (KeyspaceKeys.sweptAt(description.getSweepsList(), InternalKey.userKey(inner), stored) != Long.MAX_VALUE) {
            store.set(key, null);
        } else if (!record.lease().isEmpty()) {
            store.set(keys.outer(ExpiryIndex.byLease(record.lease(), inner)), ExpiryIndex.present());
            byte[] lease = keys.outer(ExpiryOperations.keyOf(record.lease()));
            if (store.get(lease) == null) {
                // The recovery ends all leases. Without a record, this one would keep its keys indefinitely.
                store.set(
                        lease,
                        LeaseRecord.newBuilder()
                                .setTtlMillis(KeyspaceMessages.MIN_LEASE_SECONDS * 1_000)
                                .setDeadlineMillis(store.meta().shardTimeMillis() + 1)
                                .setRecoveries(description.getRecoveries())
                                .build()
                                .toByteArray());
                loss.add(KeyRange.of(lease));
            }
        }
    }

    private void count(byte[] key, byte[] record) {
        byte[] inner = KeyspaceKeys.inner(key);
        description.setStoredBytes(description.getStoredBytes() + key.length + record.length);
        if (inner[0] == InternalKey.DATA) {
            description
                    .setKeys(description.getKeys() + 1)
                    .setDataBytes(description.getDataBytes() + inner.length + record.length);
        } else if (inner[0] == InternalKey.LEASE) {
            description.setLeases(description.getLeases() + 1);
        }
    }
}
