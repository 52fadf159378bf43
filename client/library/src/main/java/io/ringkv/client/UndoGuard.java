package io.ringkv.client;

import io.ringkv.common.Feature;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.rpc.VersionsOp;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Ensures that an undo writes a key only if its deletion is still the key's last change. */
sealed interface UndoGuard {
    static UndoGuard at(int level) {
        return Feature.DELETION_RECORDS.isActive(level) ? new ByShard() : new LegacyByClient();
    }

    /** Whether to send the write that undoes a deletion. {@code isLastChange} asks the key's history. */
    CompletableFuture<Boolean> mayWrite(Supplier<CompletableFuture<Boolean>> isLastChange);

    /** Completes the write that undoes this deletion. */
    TxnWrite.Builder addCondition(TxnWrite.Builder write, Change deletion);

    /** Completes a query for the last change of a key. */
    VersionsOp.Builder narrow(VersionsOp.Builder query);

    /** The shard checks it as it applies the write. */
    final class ByShard implements UndoGuard {
        @Override
        public CompletableFuture<Boolean> mayWrite(Supplier<CompletableFuture<Boolean>> isLastChange) {
            return Calls.done(true);
        }

        @Override
        public TxnWrite.Builder addCondition(TxnWrite.Builder write, Change deletion) {
            return write.setUndoesRevision(deletion.getEntry().getModRevision());
        }

        @Override
        public VersionsOp.Builder narrow(VersionsOp.Builder query) {
            return query.setNewestOnly(true);
        }
    }

    /**
     * For clusters below feature level 6, whose servers may run release 0.5 and would refuse the newer fields. The
     * client reads the key's history before it writes.
     */
    final class LegacyByClient implements UndoGuard {
        @Override
        public CompletableFuture<Boolean> mayWrite(Supplier<CompletableFuture<Boolean>> isLastChange) {
            return isLastChange.get();
        }

        @Override
        public TxnWrite.Builder addCondition(TxnWrite.Builder write, Change deletion) {
            return write;
        }

        @Override
        public VersionsOp.Builder narrow(VersionsOp.Builder query) {
            return query;
        }
    }
}
