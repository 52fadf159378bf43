package io.ringkv.mirror.etcd;

import com.google.common.collect.Iterables;
import com.ibm.etcd.api.AlarmRequest;
import com.ibm.etcd.api.AlarmType;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthRoleListRequest;
import com.ibm.etcd.api.AuthUserListRequest;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.ClusterGrpc;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LeaseLeasesRequest;
import com.ibm.etcd.api.LeaseRevokeRequest;
import com.ibm.etcd.api.LeaseStatus;
import com.ibm.etcd.api.LeaseTimeToLiveRequest;
import com.ibm.etcd.api.LeaseTimeToLiveResponse;
import com.ibm.etcd.api.MaintenanceGrpc;
import com.ibm.etcd.api.Member;
import com.ibm.etcd.api.MemberListRequest;
import com.ibm.etcd.api.MemberListResponse;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.ResponseHeader;
import com.ibm.etcd.api.StatusRequest;
import com.ibm.etcd.api.StatusResponse;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.snapshot.LastDeletions;
import io.ringkv.mirror.DivergedException;
import io.ringkv.mirror.MirrorSource;
import io.ringkv.mirror.plan.Head;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.etcd.AuthStatusReply;
import io.ringkv.rpc.support.AliasingMarshaller;
import io.ringkv.support.restore.UserCopy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A running etcd 3.4 to 3.7, or the etcd port of a keyspace, as the source of an import or a mirror.
 *
 * <p>Invariant: between two calls of {@link #disconnect}, all methods but {@link #head} use one connection until one of
 * them has failed with {@code UNAVAILABLE}. The caller must then compare all keys before it applies anything more.
 */
public final class EtcdSource implements MirrorSource, UserCopy.Source {
    private static final int PAGE_BYTES = 4 << 20;
    private static final int PAGE_KEYS_MAX = 10_000;
    private static final int LOOKUPS_AT_ONCE = 64;

    /** Under an alarm, 3.4 and 3.5 no longer check who may change users. */
    private static final Pattern CHECKS_RIGHTS = Pattern.compile("(3\\.([6-9]|\\d{2,})|[4-9]\\.\\d+)\\..*");

    /** etcd 3.4 does not tell whether its users have changed, so they are read again after this time. */
    private static final Duration USERS_AGE_MAX = Duration.ofMinutes(5);

    private static final MethodDescriptor<StatusRequest, AuthStatusReply> AUTH_STATUS = MethodDescriptor.newBuilder(
                    AliasingMarshaller.of(StatusRequest.getDefaultInstance()),
                    AliasingMarshaller.of(AuthStatusReply.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("etcdserverpb.Auth/AuthStatus")
            .build();

    private final String address;
    private final EtcdMembers members;
    private final MemberProcesses processes;
    private final EtcdEvents events;
    private final boolean signsIn;
    private final NanoClock clock;

    private AccessRules users = AccessRules.getDefaultInstance();
    private long usersVersion = -1;
    private @Nullable Deadline usersExpiry;

    /**
     * Connects on the first call.
     *
     * @param members it uses one, and the next after a call has failed
     * @param user without a name if etcd needs no password
     */
    public EtcdSource(
            String address,
            List<? extends Channel> members,
            MemberProcesses processes,
            AuthenticateRequest user,
            Duration timeout,
            NanoClock clock) {
        this.address = address;
        this.members = new EtcdMembers(address, members, user, timeout);
        this.processes = processes;
        this.events = new EtcdEvents(timeout);
        this.signsIn = !user.getName().isEmpty();
        this.clock = clock;
    }

    @Override
    public Head head() {
        return members.withAny(member -> {
            long process = member.processId(processes);
            ResponseHeader header = member.header();
            KeyspaceRecord.Builder keyspace = KeyspaceRecord.newBuilder();
            if (process != 0) {
                keyspace.addTimelinesBuilder().setId(process);
            }
            return new Head(
                    KeyspaceMirror.Source.newBuilder()
                            .setAddress(address)
                            .setId(header.getClusterId())
                            .build(),
                    header.getRevision(),
                    keyspace.build());
        });
    }

    /** Prefers the addresses at which this cluster answers; 0 for none. Call it first. */
    public void prefer(long clusterId) {
        members.prefer(clusterId);
    }

    /** Fails if two etcds with one cluster id answer at the addresses. */
    public void requireOneEtcd() {
        members.requireOneEtcd();
    }

    @Override
    public long oldestFrom(long revision) {
        return members.withPinned(member -> member.oldestFrom(revision));
    }

    @Override
    public long historyFrom(long revision) {
        return members.withPinned(member -> events.historyFrom(member, revision));
    }

    @Override
    public LastDeletions deletionsAt(long revision) {
        return members.withPinned(member -> events.deletionsAt(member, revision));
    }

    @Override
    public List<MirrorStep.Revision> revisions(long after, long wanted) {
        return members.withPinned(member -> events.revisions(member, after, wanted));
    }

    @Override
    public void disconnect() {
        events.close();
        members.unpin();
    }

    private <Q, R> R ask(MethodDescriptor<Q, R> method, Q request) {
        return members.withPinned(member -> member.call(method, request));
    }

    @Override
    public boolean hasUsers() {
        return signsIn || members.withPinned(EtcdSource::listsUsers);
    }

    private static boolean listsUsers(MemberConnection member) {
        try {
            return member.call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
                                    .getUsersCount()
                            > 0
                    || member.call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
                                    .getRolesCount()
                            > 0;
        } catch (StatusRuntimeException e) {
            if (MemberConnection.isDown(e)) {
                throw e;
            }
            return e.getStatus().getCode() != Status.Code.UNIMPLEMENTED;
        }
    }

    /** Downloads a snapshot only if the users have changed. */
    @Override
    public AccessRules users(boolean isExact) {
        if (!hasUsers()) {
            return AccessRules.getDefaultInstance();
        }
        long version = members.withPinned(EtcdSource::authRevision);
        if (usersExpiry == null
                || version != usersVersion
                || (version == 0 && (isExact || usersExpiry.isExpired(clock)))) {
            users = downloadUsers();
            usersVersion = version;
            usersExpiry = Deadline.after(clock, USERS_AGE_MAX);
        }
        return users;
    }

    /** Rises with each change of a user or role; 0 for etcd 3.4. */
    private static long authRevision(MemberConnection member) {
        try {
            AuthStatusReply status = member.call(AUTH_STATUS, StatusRequest.getDefaultInstance());
            // Enabling authentication leaves the revision as it is.
            return 2 * status.getAuthRevision() + (status.getEnabled() ? 2 : 1);
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
                throw e;
            }
            return 0;
        }
    }

    @Override
    public AccessRules users() {
        AccessRules found = downloadUsers();
        if (observe().isFenced() && !checksRightsWhenFenced()) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("etcd at " + address + " is fenced, and lets any client change its users since then")
                    .advice("Use the keyspace that has taken over, or lift the fence and check the users")
                    .build();
        }
        return found;
    }

    /** etcd hands out password hashes only in a snapshot. */
    private AccessRules downloadUsers() {
        return members.withPinned(member -> {
            try {
                return member.withSnapshot(file ->
                        SnapshotSource.with(file, Objects.requireNonNull(file.getParent()), SnapshotSource::users));
            } catch (IOException e) {
                throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                        .sentence("Cannot download the snapshot with the users of etcd at " + address + ": "
                                + e.getMessage())
                        .advice("Sign in to etcd with the role root, and check that "
                                + System.getProperty("java.io.tmpdir") + " has room for the snapshot")
                        .build();
            }
        });
    }

    /** A member lists the leases that it has applied, so a linearizable read comes first. */
    @Override
    public List<Entry> leases(LongPredicate isKnown) {
        members.withPinned(MemberConnection::header);
        List<Entry> leases = new ArrayList<>();
        List<Long> unknown = new ArrayList<>();
        for (LeaseStatus listed : ask(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList()) {
            if (isKnown.test(listed.getID())) {
                leases.add(KeyspaceMessages.leaseEntry(KeyspaceMessages.leaseBytes(listed.getID()), 0, 0));
            } else {
                unknown.add(listed.getID());
            }
        }
        leases.addAll(lookUp(unknown));
        return leases;
    }

    @Override
    public List<Entry> lookUp(Collection<Long> leases) {
        return members.withPinned(member -> lookUp(member, leases));
    }

    private static List<Entry> lookUp(MemberConnection member, Collection<Long> leases) {
        List<Entry> found = new ArrayList<>();
        for (List<Long> some : Iterables.partition(leases, LOOKUPS_AT_ONCE)) {
            Map<LeaseTimeToLiveRequest, Future<LeaseTimeToLiveResponse>> replies = new LinkedHashMap<>();
            for (long id : some) {
                LeaseTimeToLiveRequest request =
                        LeaseTimeToLiveRequest.newBuilder().setID(id).build();
                replies.put(
                        request,
                        ClientCalls.futureUnaryCall(member.newCall(LeaseGrpc.getLeaseTimeToLiveMethod()), request));
            }
            replies.forEach((request, reply) -> {
                LeaseTimeToLiveResponse lease;
                try {
                    lease = Waits.result(reply);
                } catch (StatusRuntimeException e) {
                    lease = member.call(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
                }
                if (lease.getGrantedTTL() > 0) {
                    found.add(KeyspaceMessages.leaseEntry(
                            KeyspaceMessages.leaseBytes(request.getID()),
                            lease.getGrantedTTL(),
                            1_000 * Math.min(lease.getTTL() + 1, lease.getGrantedTTL())));
                }
            });
        }
        return found;
    }

    /** It always reads the values, because etcd 3.7 omits the leases for {@code keys_only}. */
    @Override
    public void readKeys(long revision, Consumer<Entry> keys) {
        RangeRequest.Builder request = RangeRequest.newBuilder()
                .setKey(KeyspaceMessages.ZERO)
                .setRangeEnd(KeyspaceMessages.ZERO)
                .setRevision(revision)
                .setLimit(1);
        RangeResponse page;
        do {
            page = members.withPinned(member -> readPage(member, request));
            for (KeyValue key : page.getKvsList()) {
                keys.accept(SnapshotSource.entryOf(key));
                request.setKey(key.getKey().concat(KeyspaceMessages.ZERO));
            }
            request.setLimit(
                    Math.min(PAGE_KEYS_MAX, (page.getSerializedSize() < PAGE_BYTES ? 2 : 1) * request.getLimit()));
        } while (page.getMore());
    }

    /** etcd limits a page only by its number of keys, so one that is too large is read again with fewer. */
    private static RangeResponse readPage(MemberConnection member, RangeRequest.Builder request) {
        try {
            return member.call(KVGrpc.getRangeMethod(), request.build());
        } catch (StatusRuntimeException e) {
            Status.Code code = e.getStatus().getCode();
            if (code == Status.Code.OUT_OF_RANGE && request.getRevision() != 0) {
                throw DivergedException.compacted(request.getRevision());
            } else if (code != Status.Code.RESOURCE_EXHAUSTED || request.getLimit() <= 1) {
                throw e;
            }
            return readPage(member, request.setLimit(Math.max(1, request.getLimit() / 16)));
        }
    }

    @Override
    public long countKeys(long revision) {
        RangeRequest.Builder all = MemberConnection.count(revision).setRangeEnd(KeyspaceMessages.ZERO);
        return members.withPinned(member -> readPage(member, all)).getCount();
    }

    @Override
    public List<KeyspaceAlarm> alarms() {
        return members.withPinned(MemberConnection::alarms).stream()
                .map(alarm -> KeyspaceAlarm.newBuilder()
                        .setMember(alarm.getMemberID())
                        .setCorrupt(alarm.getAlarm() == AlarmType.CORRUPT)
                        .build())
                .toList();
    }

    /** Every member applies each change of users by itself, so all must have answered with such a version. */
    @Override
    public boolean checksRightsWhenFenced() {
        MemberListResponse listed = ask(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
        return allCheckRights(listed.getMembersList(), members.statuses());
    }

    static boolean allCheckRights(List<Member> listed, List<StatusResponse> statuses) {
        Set<Long> checking = statuses.stream()
                .filter(status -> CHECKS_RIGHTS.matcher(status.getVersion()).matches())
                .map(status -> status.getHeader().getMemberId())
                .collect(Collectors.toSet());
        return !listed.isEmpty() && listed.stream().allMatch(member -> checking.contains(member.getID()));
    }

    /**
     * NOSPACE would let deletions and lease expiry go on. CORRUPT refuses both, and leaves ranges, watches and
     * renewals.
     */
    @Override
    public void raise(long fence) {
        change(AlarmRequest.AlarmAction.ACTIVATE, fence);
        if (members.withPinned(member -> revokes(member, fence))) {
            throw new RingKvException(
                    ErrorCode.SAFETY_REFUSED, "etcd at " + address + " still takes writes despite the alarm CORRUPT");
        }
    }

    /** An expiry is a revocation too. No lease has the id of a fence. */
    private static boolean revokes(MemberConnection member, long fence) {
        try {
            member.call(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(fence).build());
            return true;
        } catch (StatusRuntimeException e) {
            Status.Code code = e.getStatus().getCode();
            if (code != Status.Code.DATA_LOSS && code != Status.Code.NOT_FOUND) {
                throw e;
            }
            return code == Status.Code.NOT_FOUND;
        }
    }

    @Override
    public void lift(long fence) {
        change(AlarmRequest.AlarmAction.DEACTIVATE, fence);
    }

    /** Only a reply shows who has answered, so a read comes first, and the change reaches no other etcd. */
    private void change(AlarmRequest.AlarmAction action, long fence) {
        members.withPinned(MemberConnection::header);
        ask(
                MaintenanceGrpc.getAlarmMethod(),
                AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(AlarmType.CORRUPT)
                        .setMemberID(fence)
                        .build());
    }
}
