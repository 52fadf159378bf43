package io.ringkv.etcd.api;

import com.ibm.etcd.api.AlarmMember;
import com.ibm.etcd.api.AlarmRequest;
import com.ibm.etcd.api.AlarmType;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.KeyspaceMetrics;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.ClockRevisions;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The alarms of a keyspace, as one server sees them. */
final class KeyspaceAlarms {
    private final KeyspaceRecord keyspace;
    private final ClusterStatus known;
    private final long self;
    private final KeyspaceMetrics.Registry metrics;

    /** @param self the id of that server */
    KeyspaceAlarms(KeyspaceRecord keyspace, ClusterStatus known, long self, KeyspaceMetrics.Registry metrics) {
        this.keyspace = keyspace;
        this.known = known;
        this.self = self;
        this.metrics = metrics;
    }

    /** Lists, raises or ends alarms, and completes with those that the reply names. */
    CompletableFuture<List<AlarmMember>> answer(EtcdCall call, AlarmRequest request) {
        return request.getAction() == AlarmRequest.AlarmAction.GET
                ? CompletableFuture.completedFuture(all().stream()
                        .filter(each -> request.getAlarm() == AlarmType.NONE || each.getAlarm() == request.getAlarm())
                        .toList())
                : change(call, request);
    }

    /** Those that clients have raised, and those of other types that follow from the state, which name this server. */
    List<AlarmMember> all() {
        List<AlarmMember> alarms = new ArrayList<>();
        keyspace.getAlarmsList()
                .forEach(raised -> alarms.add(
                        alarmOf(raised.getMember(), raised.getCorrupt() ? AlarmType.CORRUPT : AlarmType.NOSPACE)));
        if (!keyspace.getName().isEmpty()) {
            for (AlarmType type : new KeyspaceHealth(keyspace, known)
                    .alarms(metrics.of(keyspace.getName()).hasRefusedForSpace())) {
                if (alarms.stream().noneMatch(each -> each.getAlarm() == type)) {
                    alarms.add(alarmOf(self, type));
                }
            }
        }
        return alarms;
    }

    private static AlarmMember alarmOf(long member, AlarmType type) {
        return AlarmMember.newBuilder().setMemberID(member).setAlarm(type).build();
    }

    /** Completes with the alarm that it has raised or ended, if any. One whose cause remains does not end. */
    private CompletableFuture<List<AlarmMember>> change(EtcdCall call, AlarmRequest request) {
        AlarmType type = request.getAlarm();
        if (type != AlarmType.NOSPACE && type != AlarmType.CORRUPT) {
            return CompletableFuture.completedFuture(List.of());
        }
        boolean isCorrupt = type == AlarmType.CORRUPT;
        KeyspaceAlarm asTenant = KeyspaceAlarm.newBuilder()
                .setMember(request.getMemberID())
                .setCorrupt(isCorrupt)
                .setByTenant(isCorrupt && KeyspaceMirrors.tagOf(request.getMemberID()) != 0)
                .build();
        Optional<KeyspaceAlarm> stored = KeyspaceMirrors.matching(keyspace.getAlarmsList(), asTenant).stream()
                .findFirst();
        KeyspaceAdminOp.Builder change = KeyspaceAdminOp.newBuilder();
        if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE) {
            // Only an admin lifts an admin's fence, even if a tenant has raised the same one before.
            change.setRaise(
                    call.access().isSignedInAdmin()
                            ? asTenant.toBuilder().clearByTenant().build()
                            : stored.orElse(asTenant));
        } else {
            List<AlarmMember> ended = all();
            if (type == AlarmType.NOSPACE) {
                metrics.of(keyspace.getName()).forgetRefusal();
            }
            if (stored.isEmpty()) {
                ended.removeAll(all());
                return CompletableFuture.completedFuture(ended);
            }
            boolean isAdmin = call.access().isSignedInAdmin();
            change.setDisarm(isAdmin ? stored.get() : asTenant);
            if (isAdmin && KeyspaceMirrors.tagOf(asTenant) != 0 && KeyspaceMirrors.isSealed(keyspace)) {
                // The successor may have served, so this is the same step as ringkv keyspace set --lift-fence.
                change.setLeastRevision(ClockRevisions.ofLiftedFence(
                        call.access().client().server().clock().instant(), keyspace.getRevision()));
            }
        }
        call.access().audit(request.getAction() + " alarm " + type + " in keyspace " + keyspace.getName());
        return call.keyspace()
                .administer(keyspace.getId(), change)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        Futures.hasCode(failure, ErrorCode.SAFETY_REFUSED) ? sealed() : failure))
                .thenApply(done -> List.of(alarmOf(request.getMemberID(), type)));
    }

    private RingKvException sealed() {
        return RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                .sentence("This alarm is the fence of a promotion, and the keyspace's successor may take writes")
                .advice(
                        "Use the successor. If that will never serve, an admin of the cluster can run ringkv keyspace set "
                                + keyspace.getName() + " --lift-fence")
                .build();
    }
}
