package io.ringkv.mirror;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.mirror.plan.NameHistory;
import io.ringkv.mirror.plan.Outcome;
import io.ringkv.mirror.plan.PromotionPlan;
import io.ringkv.mirror.plan.Verdict;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Opens a mirror without its source. The methods block. */
final class ForcedPromotion {
    private final MirrorTarget target;
    private final long leastRevision;
    private final int graceMillis;
    private final List<DeletedKeyspace> deletions;
    private final boolean isNamed;
    private int tag;
    private boolean mayBeOpen;
    private @Nullable RingKvException failure;

    /**
     * @param deletions those of the name that the target's cluster has recorded
     * @param isNamed whether the admin has named the mirror, without which that of a deleted source stays closed
     */
    ForcedPromotion(
            MirrorTarget target,
            long leastRevision,
            int graceMillis,
            List<DeletedKeyspace> deletions,
            boolean isNamed) {
        this.target = target;
        this.leastRevision = leastRevision;
        this.graceMillis = graceMillis;
        this.deletions = deletions;
        this.isNamed = isNamed;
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
        return new Verdict(target.name(), false, tag, failure, mayBeOpen).forced(keyspace, deletions);
    }

    private void open() {
        KeyspaceRecord keyspace = target.installed();
        if (!keyspace.hasMirror()
                || (!isNamed
                        && NameHistory.deletionOfSource(keyspace, deletions).isPresent())) {
            return;
        }
        tag = keyspace.getMirror().getTag();
        if (keyspace.getMirror().hasCopy() || keyspace.getMirror().getParts() > 0) {
            keyspace = settleCopy(keyspace);
        }
        if (keyspace.getState() != KeyspaceRecord.State.OPEN) {
            throw PromotionPlan.stillCopied(keyspace);
        }
        target.setLimitsForWrites(keyspace.getId(), keyspace, KeyspaceLimits.getDefaultInstance());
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
                                .setLeastRevision(leastRevision)
                                .setGraceMillis(graceMillis)));
    }

    /** It takes the mirror over first, so that the process which has made the copy can no longer install its users. */
    private KeyspaceRecord settleCopy(KeyspaceRecord keyspace) {
        long owner = target.random.nextLong(1, Long.MAX_VALUE);
        try {
            claim(keyspace, owner);
        } catch (RingKvException e) {
            // A beat has come between. The next one is a second away.
            KeyspaceRecord now = target.installed();
            if (e.code() != ErrorCode.CONDITION_FAILED || now.getMirror().getTag() != tag) {
                throw e;
            }
            claim(now, owner);
        }
        return new Replacement(target, owner).settle(target.installed());
    }

    private void claim(KeyspaceRecord keyspace, long owner) {
        KeyspaceMirror mirror = keyspace.getMirror();
        target.send(
                keyspace.getId(),
                MirrorStep.newBuilder()
                        .setClaim(MirrorStep.Claim.newBuilder()
                                .setMirror(mirror.toBuilder().setOwner(owner))
                                .setBeats(mirror.getBeats())));
    }
}
