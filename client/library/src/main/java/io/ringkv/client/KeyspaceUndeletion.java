package io.ringkv.client;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.ringkv.client.Deletion.Outcome;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.ChangeCursor;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Undoes what one revision of a keyspace has deleted, with ordinary transactions.
 *
 * <p>Invariant: a key is written only while it is absent, and only if the history had no later deletion of it just
 * before its page was written. The deleted values are pinned from before the first write to the last, and nothing is
 * written unless {@link UndoRoom} allows all.
 */
final class KeyspaceUndeletion {
    private static final int KEYS_IN_FLIGHT = 64;

    /** A large deletion shows its keys only once they have been moved into the history. */
    private static final long SWEEP_PAUSE_MILLIS = 200;

    /** A pin lasts a minute, so several renewals may fail. */
    private static final long RENEWAL_MILLIS = 10_000;

    /**
     * The first put lets the keyspace trim the deletion, so the pin must outlast an interruption until somebody repeats
     * the undo.
     */
    private static final int UNFINISHED_PIN_MILLIS = 24 * 60 * 60_000;

    private static final Set<ErrorCode> GONE = Set.of(ErrorCode.HISTORY_GONE, ErrorCode.KEYSPACE_NOT_FOUND);

    private final Calls calls;
    private final KeyspaceCalls keyspace;
    private final DeletionStep step;
    private final boolean dryRun;
    private final BiConsumer<Bytes, Outcome> outcomes;
    private final Set<ByteString> deletedAgain = new HashSet<>();
    private ChangeCursor later;
    private long seenKeys;
    private UndoRoom returned = UndoRoom.NONE;
    private volatile boolean hasEnded;

    KeyspaceUndeletion(
            Calls calls, Duration timeout, DeletionStep step, boolean dryRun, BiConsumer<Bytes, Outcome> outcomes) {
        this.calls = calls;
        this.keyspace = new KeyspaceCalls(calls, step.getKeyspace(), timeout);
        this.step = step;
        this.dryRun = dryRun;
        this.outcomes = outcomes;
        this.later = ChangeCursor.after(step.getKeyspaceRevision());
    }

    long seenKeys() {
        return seenKeys;
    }

    /** Returns false if the keyspace has lost that history meanwhile. */
    boolean restore() {
        try {
            Deletion.await(pin());
            renewLater();
            checkRoom();
            if (!dryRun) {
                Deletion.await(pinFor(UNFINISHED_PIN_MILLIS));
            }
            restoreAll();
            if (!dryRun) {
                // All keys are back, so a failure to shorten the pin is none of the undo.
                Deletion.await(pinFor(0).exceptionally(failure -> false));
            }
            return true;
        } catch (RingKvException e) {
            if (!GONE.contains(e.code())) {
                throw e;
            }
            return false;
        } finally {
            hasEnded = true;
        }
    }

    private CompletableFuture<?> pin() {
        return keyspace.administer(
                step.getKeyspaceId(), KeyspaceAdminOp.newBuilder().setPin(step.getKeyspaceRevision() - 1));
    }

    private CompletableFuture<Boolean> pinFor(int millis) {
        return keyspace.administer(
                        step.getKeyspaceId(),
                        KeyspaceAdminOp.newBuilder()
                                .setPin(step.getKeyspaceRevision() - 1)
                                .setPinMillis(millis))
                .thenApply(reply -> true);
    }

    private void renewLater() {
        var unused = calls.pause(RENEWAL_MILLIS).thenRun(() -> {
            if (!hasEnded) {
                var unusedPin = pin();
                renewLater();
            }
        });
    }

    private void checkRoom() {
        // The sizes are final only when a large deletion has been moved into the history, and then it can be read.
        ChangeCursor start = ChangeCursor.after(step.getKeyspaceRevision() - 1);
        ChangeCursor reached = start;
        while (reached.equals(start)) {
            reached = ChangeCursor.after(read(start, false));
        }
        KeyspaceRecord sizes = Deletion.await(keyspace.describe());
        UndoRoom.checkWritable(sizes, step);
        if (!UndoRoom.atMost(sizes).fits(sizes)) {
            KeyspaceUndeletion trial =
                    new KeyspaceUndeletion(calls, keyspace.timeout(), step, true, (key, outcome) -> {});
            trial.restoreAll();
            trial.returned.check(Deletion.await(keyspace.describe()));
        }
    }

    private void restoreAll() {
        long revision = step.getKeyspaceRevision();
        for (ChangeCursor cursor = ChangeCursor.after(revision - 1); cursor.revision() < revision; ) {
            KeyspacePage page = read(cursor, true);
            cursor = ChangeCursor.after(page);
            noteLaterDeletions();
            List<Entry> deleted = page.getChangesList().stream()
                    .filter(change -> change.getEntry().getModRevision() == revision && isDeletion(change))
                    .map(KeyspaceChange::getFormer)
                    .toList();
            Lists.partition(deleted, KEYS_IN_FLIGHT).forEach(this::restore);
        }
    }

    private static boolean isDeletion(KeyspaceChange change) {
        return change.getEntry().getVersion() == 0;
    }

    private void noteLaterDeletions() {
        long present = 0;
        do {
            KeyspacePage page = read(later, false);
            present = present == 0 ? page.getRevision() : present;
            later = ChangeCursor.after(page);
            page.getChangesList().stream()
                    .filter(KeyspaceUndeletion::isDeletion)
                    .forEach(change -> deletedAgain.add(change.getEntry().getKey()));
        } while (later.revision() < present);
    }

    private KeyspacePage read(ChangeCursor cursor, boolean withFormer) {
        KeySpan span =
                KeyspaceMessages.span(step.getStart(), step.getEnd().isEmpty() ? KeyspaceMessages.ZERO : step.getEnd());
        KeyspacePage page = Deletion.await(keyspace.read(
                cursor.read(KeyspaceReadOp.Changes.newBuilder().setSpan(span).setWithFormer(withFormer))
                        .setId(step.getKeyspaceId())));
        if (ChangeCursor.after(page).equals(cursor) && page.getThrough() < page.getRevision()) {
            Deletion.await(calls.pause(SWEEP_PAUSE_MILLIS));
        }
        return page;
    }

    private void restore(List<Entry> group) {
        List<Outcome> results = BlockingRingKvClient.await(
                Calls.all(group.stream().map(this::restore).toList()), ErrorCode.OUTCOME_UNKNOWN);
        for (int i = 0; i < group.size(); i++) {
            seenKeys++;
            if (results.get(i) == Outcome.RESTORED) {
                returned = returned.plus(group.get(i), later.revision() + seenKeys);
            }
            outcomes.accept(Bytes.wrap(group.get(i).getKey().toByteArray()), results.get(i));
        }
    }

    private CompletableFuture<Outcome> restore(Entry old) {
        if (deletedAgain.contains(old.getKey())) {
            return Calls.done(Outcome.CHANGED);
        }
        long lease = KeyspaceMessages.leaseId(old.getLease());
        // The locks and elections of etcd's clients name a holder's key after its lease.
        boolean isLock = lease != 0 && old.getKey().endsWith(ByteString.copyFromUtf8("/" + Long.toHexString(lease)));
        KeyspaceTxn.Builder ifAbsent = KeyspaceTxn.newBuilder()
                .addConditions(KeyspaceTxn.Condition.newBuilder()
                        .setSpan(KeyspaceMessages.span(old.getKey(), ByteString.EMPTY)));
        CompletableFuture<Outcome> outcome;
        if (isLock || dryRun) {
            outcome = keyspace.read(KeyspaceReadOp.newBuilder().setDecide(ifAbsent))
                    .thenCompose(absent -> absent.getBranches(0)
                            ? requireLease(lease).thenApply(lives -> isLock ? Outcome.LOCK : Outcome.RESTORED)
                            : Calls.done(Outcome.CHANGED));
        } else {
            ifAbsent.addThenBuilder()
                    .getPutBuilder()
                    .setKey(old.getKey())
                    .setValue(old.getValue())
                    .setLease(lease);
            long upload =
                    step.getId() ^ KeyHash.token(old.getKey().toByteArray()).bits() ^ calls.nanos();
            outcome = keyspace.write(KeyspaceWriteOp.newBuilder().setTxn(ifAbsent), () -> upload)
                    .thenApply(reply ->
                            KeyspaceMessages.TxnResult.of(reply).succeeded() ? Outcome.RESTORED : Outcome.CHANGED);
        }
        return outcome.exceptionallyCompose(failure -> Calls.codeOf(failure) == ErrorCode.LEASE_ENDED
                ? Calls.done(Outcome.EXPIRED)
                : CompletableFuture.failedFuture(failure));
    }

    /** Fails with LEASE_ENDED unless the lease lives, or is 0. */
    private CompletableFuture<?> requireLease(long lease) {
        return lease == 0
                ? Calls.done(true)
                : keyspace.read(KeyspaceReadOp.newBuilder()
                        .setLease(KeyspaceReadOp.Lease.newBuilder().setId(lease)));
    }
}
