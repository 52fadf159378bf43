package io.ringkv.etcd.mirror;

import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.etcd.mirror.plan.Outcome;
import io.ringkv.etcd.mirror.plan.PromotionPlan;
import io.ringkv.etcd.mirror.plan.Verdict;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import org.jspecify.annotations.Nullable;

/** Opens a mirror without its source. The methods block. */
final class ForcedPromotion {
    private final MirrorTarget target;
    private final int graceMillis;
    private int tag;
    private boolean mayBeOpen;
    private @Nullable RingKvException failure;

    ForcedPromotion(MirrorTarget target, int graceMillis) {
        this.target = target;
        this.graceMillis = graceMillis;
    }

    Outcome run() {
        KeyspaceRecord keyspace;
        try {
            open();
        } catch (RingKvException e) {
            failure = e;
        }
        try {
            keyspace = target.describe();
        } catch (RingKvException e) {
            failure = e;
            keyspace = null;
        }
        return new Verdict(target.name(), false, tag, failure, mayBeOpen).forced(keyspace);
    }

    private void open() {
        KeyspaceRecord keyspace = target.installed();
        if (!keyspace.hasMirror()) {
            return;
        }
        tag = keyspace.getMirror().getTag();
        keyspace = new Replacement(target, 0).settle(keyspace, false);
        if (keyspace.getState() != KeyspaceRecord.State.OPEN) {
            throw PromotionPlan.stillCopied(keyspace);
        }
        makeRoom(target, keyspace);
        try {
            target.requireWritable(keyspace.getId());
        } catch (RingKvException e) {
            // With the source lost, a keyspace that serves reads and deletions is better than none.
            if (e.code() != ErrorCode.READ_ONLY) {
                throw e;
            }
            failure = e;
        }
        mayBeOpen = true;
        target.send(
                keyspace.getId(),
                MirrorStep.newBuilder()
                        .setPromote(MirrorStep.Promotion.newBuilder()
                                .setForce(true)
                                .setTag(tag)
                                .setGraceMillis(graceMillis)));
    }

    /** A mirror may exceed its quota, but would then refuse all puts. */
    static void makeRoom(MirrorTarget target, KeyspaceRecord keyspace) {
        if (keyspace.getDataBytes() > keyspace.getLimits().getQuotaBytes()) {
            Waits.result(target.calls.administer(
                    keyspace.getId(),
                    KeyspaceAdminOp.newBuilder()
                            .setSetLimits(KeyspaceLimits.newBuilder().setQuotaBytes(2 * keyspace.getDataBytes()))));
        }
    }
}
