package io.ringkv.server.upkeep;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.Policy;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.LeaseOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.server.frontend.access.Ownership;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Forbids the renewal of a lease whose user has lost the right to write one of its keys on this shard. The lease keeps
 * its remaining time, in which the holder of a lock learns of the loss and stops before a successor starts. Runs in the
 * upkeep lane.
 */
final class LeaseRightsUpkeep {
    /**
     * A write that was admitted under the former rules may still be on its way, so a second sweep follows after this
     * time.
     */
    private static final long SECOND_SWEEP_MILLIS = Limits.DEFAULT_REQUEST_TIMEOUT_MILLIS;

    private final Supplier<ShardCalls> calls;
    private final RecentPolicies policies;
    private final Executor thread;
    private final AttachmentSweep sweep = new AttachmentSweep();
    private long rulesVersion;
    private long secondSweepAt = Long.MAX_VALUE;

    LeaseRightsUpkeep(Supplier<ShardCalls> calls, RecentPolicies policies, Executor thread) {
        this.calls = calls;
        this.policies = policies;
        this.thread = thread;
    }

    CompletableFuture<NextRun> enforce(LedShard shard) {
        Policy policy = policies.refresh();
        if (!policy.isEnabled()) {
            return NextRun.nothingDue();
        }
        boolean hasChanged = policy.version() != rulesVersion;
        if (hasChanged || shard.now() >= secondSweepAt) {
            rulesVersion = policy.version();
            secondSweepAt = hasChanged ? shard.now() + SECOND_SWEEP_MILLIS : Long.MAX_VALUE;
            sweep.request();
        }
        List<byte[]> page = sweep.nextPage(shard);
        if (page.isEmpty()) {
            return NextRun.nothingDue();
        }
        return CompletableFuture.allOf(page.stream()
                        .filter(this::hasLostRight)
                        .map(ExpiryIndex::leaseOf)
                        .distinct()
                        .map(this::forbid)
                        .toArray(CompletableFuture<?>[]::new))
                .handleAsync(
                        (done, failure) -> {
                            if (failure != null) {
                                sweep.request();
                            }
                            return NextRun.atOnceIf(failure == null);
                        },
                        thread);
    }

    private boolean hasLostRight(byte[] entry) {
        return policies.hasLostWrite(
                Ownership.tagOf(ExpiryIndex.leaseOf(entry)),
                InternalKey.userKey(ExpiryIndex.targetOf(entry).toByteArray()));
    }

    private CompletableFuture<Reply> forbid(ByteString lease) {
        return calls.get()
                .call(
                        OperationType.OPERATION_TYPE_FORBID_RENEWAL,
                        LeaseOp.newBuilder().setLease(lease).build(),
                        OperationRequest.Target.key(TxnMessages.tokenOf(lease)),
                        TransactionUpkeep.TIMEOUT);
    }
}
