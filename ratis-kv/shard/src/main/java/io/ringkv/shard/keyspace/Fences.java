package io.ringkv.shard.keyspace;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.Lineages;
import java.util.List;

/**
 * Raises, seals and lifts the fences of a keyspace.
 *
 * <p>Invariant: a keyspace confirms no renewal while its successor may be open, because the lease could end there. A
 * promotion seals its fence before it opens the mirror, and a fence that was raised in any other way counts as sealed.
 * A tenant lifts a sealed fence only if it has raised it.
 */
final class Fences {
    private final Keyspace keyspace;
    private final KeyspaceRecord.Builder description;

    Fences(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.description = keyspace.description;
    }

    boolean refuseRenewals() {
        return description.getAlarmsCount() > 0
                && Feature.LINEAGES.isActive(keyspace.changes.meta().level())
                && KeyspaceMirrors.isSealed(description);
    }

    /** Takes a fence, or the end of any alarm. */
    void apply(KeyspaceAdminOp operation) {
        if (operation.hasFence()) {
            raise(operation);
            return;
        }
        boolean hadRefused = refuseRenewals();
        int alarms = description.getAlarmsCount();
        KeyspaceAlarm alarm = liftedBy(operation.getDisarm());
        new KeyspaceLifecycle(keyspace)
                .apply(operation.toBuilder().setDisarm(alarm).build());
        if (alarm.getCorrupt() && !alarm.getByTenant()) {
            dropUnsealed(alarm.getMember());
        }
        if (operation.getLeastRevision() != 0 && description.getAlarmsCount() < alarms && !description.hasMirror()) {
            keyspace.skipUnseenRevisions(operation.getLeastRevision());
            if (hadRefused
                    && Feature.CONFIRMED_KEYSPACES.isActive(
                            keyspace.changes.meta().level())) {
                description.setLiftedFences(description.getLiftedFences() + 1);
            }
        }
        if (hadRefused && !refuseRenewals()) {
            new KeyspaceLeases(keyspace).prolongAll(0);
        }
    }

    private KeyspaceAlarm liftedBy(KeyspaceAlarm disarm) {
        KeyspaceAlarm fence = KeyspaceMirrors.alarmOf(disarm.getMember());
        List<KeyspaceAlarm> alarms = description.getAlarmsList();
        if (!disarm.getByTenant() || alarms.contains(disarm) || !alarms.contains(fence)) {
            return disarm;
        }
        KeyspaceRefusedException.unless(
                description.getUnsealedFencesList().contains(fence.getMember()), ErrorCode.SAFETY_REFUSED);
        return fence;
    }

    private void raise(KeyspaceAdminOp operation) {
        KeyspaceAdminOp.Fence fence = operation.getFence();
        KeyspaceAlarm alarm = KeyspaceMirrors.alarmOf(fence.getMember());
        boolean stands = description.getAlarmsList().contains(alarm);
        KeyspaceRefusedException.unless(keyspace.is(KeyspaceRecord.State.OPEN), ErrorCode.KEYSPACE_NOT_FOUND);
        KeyspaceRefusedException.unless(
                fence.getEpoch() == Lineages.epochOf(description) && (stands || !fence.getSeal()),
                ErrorCode.CONDITION_FAILED);
        if (fence.getSeal()) {
            dropUnsealed(fence.getMember());
        } else if (!stands) {
            new KeyspaceLifecycle(keyspace)
                    .apply(operation.toBuilder().setRaise(alarm).build());
            description.addUnsealedFences(fence.getMember());
        }
    }

    private void dropUnsealed(long member) {
        List<Long> others = description.getUnsealedFencesList().stream()
                .filter(each -> each != member)
                .toList();
        description.clearUnsealedFences().addAllUnsealedFences(others);
    }
}
