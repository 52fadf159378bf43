package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.history.HistoryKeys;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ChangeRecord;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Creates, loads, opens and deletes a keyspace.
 *
 * <p>Invariants: a name is created again only when all its records are gone, and then above all its earlier revisions.
 * A load changes only a keyspace that has never been open under its id.
 */
final class KeyspaceLifecycle {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    private static final int PER_SHARD_MAX = 1_000;

    /** From feature level 6. Their list still fits into one reply. The manager splits a shard long before. */
    private static final int LATER_PER_SHARD_MAX = 16_000;

    private static final int PURGE_RECORDS = 20_000;

    /** Bounds the description, which every write stores and every heartbeat reports. */
    private static final int ALARMS_MAX = 16;

    private final Keyspace keyspace;

    KeyspaceLifecycle(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    void apply(KeyspaceAdminOp operation) {
        if (keyspace.description.getId() != operation.getId()) {
            KeyspaceRefusedException.unless(operation.hasCreate(), ErrorCode.KEYSPACE_NOT_FOUND);
            create(operation);
        } else if (operation.hasLoad()) {
            KeyspaceRefusedException.unless(keyspace.is(State.LOADING), ErrorCode.KEYSPACE_NOT_FOUND);
            if (operation.getLoad().getDeletedKeysCount() > 0
                    && Feature.IMPORTED_DELETIONS.isActive(
                            keyspace.changes.meta().level())) {
                loadDeletions(operation.getLoad().getDeletedKeysList());
            } else {
                load(entriesOf(operation.getLoad()));
            }
        } else if (operation.hasOpenMillis() && !keyspace.is(State.OPEN)) {
            KeyspaceRefusedException.unless(keyspace.is(State.LOADING), ErrorCode.KEYSPACE_NOT_FOUND);
            keyspace.description.setState(State.OPEN);
            new KeyspaceLeases(keyspace).startAll(Math.max(keyspace.changes.now(), operation.getOpenMillis()));
        } else if (operation.hasDelete() || operation.hasDeleteUnused()) {
            KeyspaceRefusedException.unless(
                    operation.hasDelete()
                            || !keyspace.is(State.OPEN)
                            || keyspace.changes.meta().frozen()
                            || (isEmpty() && !isFenced()),
                    ErrorCode.KEYSPACE_EXISTS);
            purge();
        } else if (operation.hasAccessVersion()) {
            keyspace.description.setAccessVersion(
                    Math.max(keyspace.description.getAccessVersion(), operation.getAccessVersion()));
        } else if (operation.hasSetLimits()) {
            keyspace.description.mergeLimits(operation.getSetLimits());
            new KeyspaceHistory(keyspace).ensureCleanup();
        } else if (keyspace.is(State.OPEN)
                && Feature.KEYSPACE_TENANTS.isActive(keyspace.changes.meta().level())) {
            if (operation.hasPin()) {
                new KeyspaceHistory(keyspace).pinForReader(operation);
            } else if (operation.hasRaise() || operation.hasDisarm()) {
                changeAlarms(operation);
            }
        }
    }

    private void changeAlarms(KeyspaceAdminOp operation) {
        Set<KeyspaceAlarm> alarms = new LinkedHashSet<>(keyspace.description.getAlarmsList());
        if (operation.hasRaise()) {
            alarms.add(operation.getRaise());
        } else {
            alarms.remove(operation.getDisarm());
        }
        KeyspaceRefusedException.unless(alarms.size() <= ALARMS_MAX, ErrorCode.KEYSPACE_FULL);
        boolean wasFenced = isFenced();
        keyspace.description.clearAlarms().addAllAlarms(alarms);
        if (isFenced() && !wasFenced && !keyspace.description.hasMirror()) {
            keyspace.description.setFencedWallMillis(keyspace.changes.wallTimeMillis());
        }
    }

    private void create(KeyspaceAdminOp operation) {
        KeyspaceAdminOp.Create create = operation.getCreate();
        KeyspaceRecord.Builder description = keyspace.description;
        boolean loads = create.getLoadRevision() != 0;
        KeyspaceRefusedException.unless(loads || !keyspace.changes.meta().frozen(), ErrorCode.RESTORING);
        KeyspaceRefusedException.unless(
                keyspace.is(State.DELETED) && description.getId() == create.getFormerId(), ErrorCode.KEYSPACE_EXISTS);
        KeyspaceRefusedException.unless(create.getAlarmsCount() <= ALARMS_MAX, ErrorCode.KEYSPACE_FULL);
        Collection<KeyspaceRecord> all = keyspace.changes.state().keyspaces().values();
        int most = keyspace.takesManyTenants() ? LATER_PER_SHARD_MAX : PER_SHARD_MAX;
        KeyspaceRefusedException.unless(
                all.size() < most
                        || all.stream()
                                        .filter(other -> other.getState() != State.DELETED)
                                        .count()
                                < most,
                ErrorCode.TOO_MANY_KEYSPACES);
        // A watcher of the former keyspace would resume at its next revision, which must be compacted.
        long revision =
                Math.max(create.getLoadRevision(), description.getId() == 0 ? 1 : description.getRevision() + 2);
        long accessVersion = description.getAccessVersion();
        description
                .clear()
                .setAccessVersion(accessVersion)
                .setName(operation.getName())
                .setId(operation.getId())
                .setState(loads ? State.LOADING : State.OPEN)
                .setLimits(KeyspaceMessages.DEFAULT_LIMITS.toBuilder().mergeFrom(create.getLimits()))
                .setRevision(revision)
                .setCompacted(revision == 1 ? -1 : revision)
                .setFloor(revision - 1)
                .setTrimmed(revision - 1)
                .addAllAlarms(create.getAlarmsList())
                .setFencedWallMillis(create.getFencedWallMillis())
                .addAllOrigins(create.getOriginsList());
        if (create.getOriginsCount() > 0) {
            description.getOriginsBuilder(create.getOriginsCount() - 1).setNextRevision(revision);
        }
    }

    /** The parts of an upload stay until their deadline, because its last one may be repeated. */
    private List<Entry> entriesOf(KeyspaceAdminOp.Load load) {
        Uploads uploads = new Uploads(keyspace);
        if (!load.hasUpload() || !uploads.add(load.getUpload())) {
            return load.getEntriesList();
        }
        return uploads.join(
                        load.getUpload(),
                        KeyspaceAdminOp.Load.parser(),
                        whole -> KeyspaceChecks.check(whole, KeyspaceMessages.LARGEST_REQUEST_BYTES))
                .getEntriesList();
    }

    /**
     * They begin the change record of the first revision, so a repeated operation finds that record and changes
     * nothing.
     */
    private void loadDeletions(List<ByteString> keys) {
        long revision = keyspace.description.getRevision();
        if (keyspace.record(HistoryKeys.change(revision)) == null) {
            ChangeRecord.Builder record = ChangeRecord.newBuilder().setRevision(revision);
            keys.forEach(key -> record.addItemsBuilder().setKey(key).setType(ChangeType.CHANGE_TYPE_DELETE));
            keyspace.set(HistoryKeys.change(revision), record.build().toByteArray());
        }
    }

    private void load(List<Entry> entries) {
        long revision = keyspace.description.getRevision();
        KeyspaceRefusedException.unless(
                entries.stream().allMatch(entry -> entry.getModRevision() <= revision), ErrorCode.INVALID_ARGUMENT);
        // A backup has the leases of two moments: those that its keys name, and those that it has listed.
        KeyspaceRefusedException.unless(
                keyspace.takesManyTenants() || keyspace.description.getLeases() <= 3L * Limits.MAX_LEASES,
                ErrorCode.KEYSPACE_FULL);
        ChangeRecord.Builder newest = ChangeRecord.newBuilder().setRevision(revision);
        for (Entry entry : entries) {
            byte[] key = InternalKey.data(entry.getKey());
            if (entry.getKey().isEmpty()) {
                new KeyspaceLeases(keyspace).load(entry);
            } else if (keyspace.record(key) == null) {
                keyspace.change(
                        key,
                        null,
                        Keyspace.encode(
                                entry.getCreateRevision(),
                                entry.getModRevision(),
                                entry.getVersion(),
                                entry.getValue().toByteArray(),
                                entry.getLease()));
                if (entry.getModRevision() == revision) {
                    newest.addItemsBuilder().setKey(entry.getKey());
                }
            }
        }
        if (newest.getItemsCount() > 0) {
            // Clients watch from the revision that they have just read, and expect its changes.
            byte[] earlier = Objects.requireNonNullElse(keyspace.record(HistoryKeys.change(revision)), new byte[0]);
            keyspace.set(
                    HistoryKeys.change(revision),
                    Protobuf.stored(ChangeRecord.parser(), earlier).toBuilder()
                            .mergeFrom(newest.build())
                            .build()
                            .toByteArray());
        }
    }

    /** Deletes a part of the records, and asks for a cleanup if more are left. */
    void purge() {
        KeyspaceRecord.Builder description = keyspace.description;
        description.clearSweeps().clearSweepMillis().clearTrimFrom().clearStartLeasesFrom();
        // Starting at the first key each time would mean skipping all earlier deletions again.
        for (var record : keyspace.first(
                PURGE_RECORDS, description.getPurgeFrom().toByteArray(), new byte[] {InternalKey.KEYSPACE})) {
            keyspace.set(record.getKey(), null);
            description.setPurgeFrom(ByteString.copyFrom(record.getKey()));
        }
        if (isEmpty()) {
            description.setState(State.DELETED).clearCleanupMillis().clearPins().clearPurgeFrom();
        } else {
            description.setState(State.DELETING);
            keyspace.cleanUpIn(0);
        }
    }

    /** What an import or restore would put in the place of a fenced keyspace would take writes beside its successor. */
    private boolean isFenced() {
        return Feature.LINEAGES.isActive(keyspace.changes.meta().level())
                && KeyspaceMirrors.isFenced(keyspace.description);
    }

    private boolean isEmpty() {
        return keyspace.description.getStoredBytes() == 0;
    }
}
