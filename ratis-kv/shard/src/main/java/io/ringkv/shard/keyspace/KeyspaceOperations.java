package io.ringkv.shard.keyspace;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.KeyspaceRecordOrBuilder;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceUpload;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.write.EntryChanges;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The entry point for all that changes a keyspace.
 *
 * <p>Invariants: a shard changes only the keyspaces in its range, so a split hands them over unchanged. No key changes
 * while a CUT has paused the shard.
 */
public final class KeyspaceOperations {
    private final EntryChanges changes;

    public KeyspaceOperations(EntryChanges changes) {
        this.changes = changes;
    }

    public OperationOutcome write(KeyspaceWriteOp operation) {
        return run(operation.getName(), operation.hasRenew(), keyspace -> {
            KeyspaceRefusedException.unless(
                    keyspace.is(State.OPEN) && keyspace.description.getName().equals(operation.getName()),
                    ErrorCode.KEYSPACE_NOT_FOUND);
            if (operation.hasAccessVersion()) {
                checkAccessVersion(operation.getAccessVersion(), keyspace.description);
            }
            KeyspaceRefusedException.unless(!keyspace.description.hasMirror(), ErrorCode.KEYSPACE_MIRRORED);
            for (KeyspaceAlarm alarm : keyspace.description.getAlarmsList()) {
                KeyspaceRefusedException.unless(
                        !alarm.getCorrupt() || operation.hasRenew(), ErrorCode.KEYSPACE_CORRUPT);
            }
            KeyspaceRefusedException.unless(!new Fences(keyspace).refuseRenewals(), ErrorCode.KEYSPACE_CORRUPT);
            KeyspaceLeases leases = new KeyspaceLeases(keyspace);
            int result = 0;
            byte[] body = null;
            switch (operation.getWriteCase()) {
                case TXN -> {
                    KeyspaceTransaction txn = new KeyspaceTransaction(keyspace);
                    result = txn.apply(operation.getTxn(), operation.getDeletion())
                            .encode();
                    if (txn.comparedKeys() > 0
                            && Feature.KEYSPACE_LIVES.isActive(changes.meta().level())) {
                        body = KeyspacePage.newBuilder()
                                .setComparedKeys(txn.comparedKeys())
                                .build()
                                .toByteArray();
                    }
                }
                case UPLOAD -> result = upload(keyspace, operation.getUpload(), operation.getDeletion());
                case GRANT ->
                    leases.grant(
                            KeyspaceMessages.leaseBytes(operation.getGrant().getLease()),
                            operation.getGrant().getTtlSeconds(),
                            operation.getGrant().getOwner());
                case RENEW ->
                    body = leases.renew(KeyspaceMessages.leaseBytes(operation.getRenew()))
                            .toByteArray();
                case REVOKE -> leases.revoke(KeyspaceMessages.leaseBytes(operation.getRevoke()));
                case COMPACT -> new KeyspaceHistory(keyspace).compact(operation.getCompact());
                case WRITE_NOT_SET -> throw new KeyspaceRefusedException(ErrorCode.INVALID_ARGUMENT);
            }
            return new OperationOutcome(
                    ErrorCode.OK, changes.revision(), keyspace.description.getRevision(), result, body, 0, false);
        });
    }

    /** Refuses a port whose access rules may be those of a deleted keyspace of the name. */
    public static void checkAccessVersion(long version, KeyspaceRecordOrBuilder keyspace) {
        KeyspaceRefusedException.unless(version >= keyspace.getAccessVersion(), ErrorCode.KEYSPACE_NOT_FOUND);
    }

    /** The parts of a refused transaction stay until their deadline, because it may be sent again. */
    private static int upload(Keyspace keyspace, KeyspaceUpload part, BulkDelete deletion) {
        Uploads uploads = new Uploads(keyspace);
        if (!uploads.add(part)) {
            return 0;
        }
        KeyspaceTxn txn = uploads.join(
                part,
                KeyspaceTxn.parser(),
                whole -> KeyspaceChecks.check(whole, KeyspaceMessages.LARGEST_REQUEST_BYTES));
        int result = new KeyspaceTransaction(keyspace).apply(txn, deletion).encode();
        uploads.discard(part);
        return result;
    }

    public OperationOutcome administer(KeyspaceAdminOp operation) {
        return run(operation.getName(), false, keyspace -> {
            new MirrorRole(keyspace).administer(operation);
            return OperationOutcome.ok(changes.revision(), keyspace.description.getRevision());
        });
    }

    private OperationOutcome run(String name, boolean isUrgent, Function<Keyspace, OperationOutcome> operation) {
        Token token = KeyspaceMessages.tokenOf(name);
        ErrorCode obstacle = obstacle(token, isUrgent);
        if (obstacle != ErrorCode.OK) {
            return OperationOutcome.of(obstacle);
        }
        Keyspace keyspace = new Keyspace(changes, token);
        OperationOutcome outcome;
        try {
            outcome = operation.apply(keyspace);
        } catch (KeyspaceRefusedException refused) {
            outcome = OperationOutcome.of(refused.code());
        }
        keyspace.save();
        return outcome;
    }

    private ErrorCode obstacle(Token token, boolean isUrgent) {
        if (!changes.meta().range().contains(token)) {
            return ErrorCode.NOT_RESPONSIBLE;
        }
        if (!isUrgent && changes.state().control().getPaused()) {
            return ErrorCode.LOCKED;
        }
        return !isUrgent && changes.history().isEntryFull() ? ErrorCode.OVERLOADED : ErrorCode.OK;
    }

    /**
     * Ends the lease or upload that EXPIRE_KEYS names, or sweeps or cleans up its keyspace. Returns whether it was due.
     */
    public boolean expire(byte[] key) {
        Token token = InternalKey.keyspaceTokenOf(key);
        if (obstacle(token, false) != ErrorCode.OK) {
            return false;
        }
        Keyspace keyspace = new Keyspace(changes, token);
        long cleanupMillis = keyspace.description.getCleanupMillis();
        boolean isDue = cleanupMillis != 0 && cleanupMillis < changes.now();
        if (key[0] == InternalKey.KEYSPACE_CONTENT) {
            isDue = expireContent(keyspace, KeyspaceKeys.inner(key));
        } else if (isDue && keyspace.is(State.DELETING)) {
            new KeyspaceLifecycle(keyspace).purge();
        } else if (isDue && new MirrorRole(keyspace).isInstalling()) {
            new MirrorCopy(keyspace).install();
        } else if (isDue && !keyspace.description.getStartLeasesFrom().isEmpty()) {
            new KeyspaceLeases(keyspace).startMore(changes.now());
        } else if (isDue) {
            new KeyspaceHistory(keyspace).cleanUp();
        }
        keyspace.save();
        return isDue;
    }

    private boolean expireContent(Keyspace keyspace, byte[] inner) {
        if (inner[0] == InternalKey.INTENT) {
            return new Uploads(keyspace).expire(inner);
        }
        if (inner[0] == InternalKey.LEASE) {
            return new MirrorRole(keyspace).holds(inner)
                    || (keyspace.is(State.OPEN) && new KeyspaceLeases(keyspace).expire(inner));
        }
        boolean isDue = keyspace.description.getSweepsCount() > 0;
        if (isDue) {
            new Sweeps(keyspace).step();
        }
        return isDue;
    }

    /** Follows a CUT. */
    public void pinAll(long shardRevision) {
        forEach(each -> each.getState() == State.OPEN, keyspace -> new KeyspaceHistory(keyspace).pin(shardRevision));
    }

    /** Gives up the history of these keyspaces, because the disk is full. */
    public void compact(Predicate<KeyspaceRecord> chosen) {
        forEach(chosen.and(KeyspaceOperations::isCompactable), keyspace -> new KeyspaceHistory(keyspace).giveUp());
    }

    public static boolean isCompactable(KeyspaceRecord keyspace) {
        return keyspace.getState() == State.OPEN && keyspace.getCompacted() < keyspace.getRevision();
    }

    /** Follows a recovery with data loss, in which the shard has skipped this many revisions. */
    public void recover(long skipped) {
        forEach(each -> skipped > 0, keyspace -> {
            KeyspaceRecord recovered = recovered(keyspace.description.build(), skipped);
            keyspace.description.clear().mergeFrom(recovered);
        });
    }

    /**
     * Lost writes may have used any later revision and ended any lease. So all watchers must list again, and all leases
     * end.
     */
    public static KeyspaceRecord recovered(KeyspaceRecord before, long skipped) {
        return Keyspace.jumpTo(before.toBuilder(), before.getRevision() + skipped)
                .setRecoveries(before.getRecoveries() + 1)
                .build();
    }

    /** The order does not matter, because each change concerns only its own keyspace. */
    private void forEach(Predicate<KeyspaceRecord> chosen, Consumer<Keyspace> change) {
        changes.state().keyspaces().forEach((token, description) -> {
            if (changes.meta().range().contains(token) && chosen.test(description)) {
                Keyspace keyspace = new Keyspace(changes, token);
                change.accept(keyspace);
                keyspace.save();
            }
        });
    }
}
