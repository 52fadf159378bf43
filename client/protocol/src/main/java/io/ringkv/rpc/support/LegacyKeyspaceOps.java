package io.ringkv.rpc.support;

import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.MirrorStep;

/**
 * Lets the etcd port, mirrors and restores work in a cluster below feature level 7, which may have servers of release
 * 0.6. For RingKV's own servers and tools; not API. Pure.
 */
public final class LegacyKeyspaceOps {
    private LegacyKeyspaceOps() {}

    /** Whether release 0.6 would apply the operation differently. */
    public static boolean needsLineages(KeyspaceAdminOp operation) {
        MirrorStep step = operation.getMirror();
        return operation.hasFence()
                || operation.hasAccessVersion()
                || step.hasAdopt()
                || step.hasClose()
                || step.hasAbandon()
                || step.hasCheckedUsers()
                || !withoutLineages(operation).equals(operation);
    }

    /** Release 0.6 refuses this field. */
    public static KeyspaceReadOp withoutAccessVersion(KeyspaceReadOp read) {
        return read.toBuilder().clearAccessVersion().build();
    }

    /** Release 0.6 refuses this field. */
    public static KeyspaceWriteOp withoutAccessVersion(KeyspaceWriteOp write) {
        return write.toBuilder().clearAccessVersion().build();
    }

    /** Leaves out the fields that only add a record or a check. */
    public static KeyspaceAdminOp withoutLineages(KeyspaceAdminOp operation) {
        KeyspaceAdminOp.Builder plain = operation.toBuilder();
        MirrorStep step = operation.getMirror();
        if (operation.hasCreate()) {
            plain.getCreateBuilder()
                    .clearOrigins()
                    .clearAlarms()
                    .clearFencedWallMillis()
                    .clearHasEndedFormer();
            if (operation.getCreate().hasMirror()) {
                clear(plain.getCreateBuilder().getMirrorBuilder());
            }
        } else if (operation.hasRaise()) {
            plain.getRaiseBuilder().clearByTenant();
        } else if (operation.hasDisarm()) {
            plain.clearLeastRevision().getDisarmBuilder().clearByTenant();
        } else if (step.getClaim().hasMirror()) {
            clear(plain.getMirrorBuilder().getClaimBuilder().getMirrorBuilder());
        } else if (step.hasBeat()) {
            clear(plain.getMirrorBuilder().getBeatBuilder());
        } else if (step.hasCopy()) {
            KeyspaceMirror.Copy.Builder copy =
                    plain.getMirrorBuilder().getCopyBuilder().clearLimits().clearFormerUsers();
            if (copy.hasSource()) {
                copy.getSourceBuilder().clearLineage();
            }
        } else if (step.hasPromote()) {
            plain.getMirrorBuilder()
                    .getPromoteBuilder()
                    .clearTag()
                    .clearGraceMillis()
                    .clearLeastRevision();
        }
        return plain.build();
    }

    private static void clear(KeyspaceMirror.Builder mirror) {
        mirror.clearCheckedUsers().clearRestoreRevision();
        if (mirror.hasSource()) {
            mirror.getSourceBuilder().clearLineage();
        }
        if (mirror.hasBeat()) {
            clear(mirror.getBeatBuilder());
        }
        mirror.clearOwnLimits();
    }

    private static void clear(KeyspaceMirror.Beat.Builder beat) {
        beat.clearEqualWallMillis().clearTimeline();
    }
}
