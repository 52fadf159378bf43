package io.ringkv.etcd;

import com.google.common.collect.Iterables;
import com.google.protobuf.InvalidProtocolBufferException;
import com.ibm.etcd.api.AlarmRequest;
import com.ibm.etcd.api.AlarmType;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthRoleListRequest;
import com.ibm.etcd.api.AuthUserListRequest;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LeaseLeasesRequest;
import com.ibm.etcd.api.LeaseRevokeRequest;
import com.ibm.etcd.api.LeaseStatus;
import com.ibm.etcd.api.LeaseTimeToLiveRequest;
import com.ibm.etcd.api.LeaseTimeToLiveResponse;
import com.ibm.etcd.api.MaintenanceGrpc;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.ResponseHeader;
import com.ibm.etcd.api.SnapshotRequest;
import com.ibm.etcd.api.SnapshotResponse;
import com.ibm.etcd.api.StatusRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchGrpc;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.ringkv.client.backup.UserCopy;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.mirror.DivergedException;
import io.ringkv.etcd.mirror.MirrorSource;
import io.ringkv.etcd.mirror.RevisionBatch;
import io.ringkv.etcd.snapshot.LastDeletions;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.etcd.AuthStatusReply;
import io.ringkv.rpc.etcd.NewWatch;
import io.ringkv.rpc.support.AliasingMarshaller;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A running etcd 3.4 to 3.7, or the etcd port of a keyspace, as the source of an import or a mirror. */
public final class EtcdSource implements MirrorSource, UserCopy.Source {
    private static final int PAGE_BYTES_MAX = 32 << 20;
    private static final int PAGE_BYTES = 4 << 20;
    private static final int PAGE_KEYS_MAX = 10_000;
    private static final int LOOKUPS_AT_ONCE = 64;
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /** Ends the download from an etcd that hangs, and lets one of 8 GiB finish at 3 MB/s. */
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);

    /** etcd sends past events within 100 ms, and nothing if the revision has none left. */
    private static final Duration EVENTS_TIMEOUT = Duration.ofSeconds(5);

    private static final long EVENTS_POLL_MILLIS = 500;

    /** etcd 3.4 does not tell whether its users have changed, so they are read again after this time. */
    private static final Duration USERS_AGE_MAX = Duration.ofMinutes(5);

    private static final MethodDescriptor<StatusRequest, AuthStatusReply> AUTH_STATUS = MethodDescriptor.newBuilder(
                    AliasingMarshaller.of(StatusRequest.getDefaultInstance()),
                    AliasingMarshaller.of(AuthStatusReply.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("etcdserverpb.Auth/AuthStatus")
            .build();

    private final String address;
    private final List<? extends Channel> members;
    private final AuthenticateRequest user;
    private final Duration timeout;
    private final NanoClock clock;
    private int member;
    private @Nullable Channel signedIn;

    private @Nullable BlockingClientCall<WatchRequest, WatchResponse> watch;
    private RevisionBatch batch = new RevisionBatch(0);
    private boolean isFirstReply;

    private AccessRules users = AccessRules.getDefaultInstance();
    private long usersVersion = -1;
    private @Nullable Deadline usersExpiry;

    /**
     * Connects on the first call.
     *
     * @param members it uses one, and the next when that fails
     * @param user without a name if etcd needs no password
     */
    public EtcdSource(
            String address,
            List<? extends Channel> members,
            AuthenticateRequest user,
            Duration timeout,
            NanoClock clock) {
        this.address = address;
        this.members = List.copyOf(members);
        this.user = user;
        this.timeout = timeout;
        this.clock = clock;
    }

    @Override
    public Head head() {
        ResponseHeader header =
                at(0, () -> call(KVGrpc.getRangeMethod(), probe(0))).getHeader();
        return new Head(
                KeyspaceMirror.Source.newBuilder()
                        .setAddress(address)
                        .setId(header.getClusterId())
                        .build(),
                header.getRevision(),
                KeyspaceRecord.getDefaultInstance());
    }

    private static RangeRequest probe(long revision) {
        return RangeRequest.newBuilder()
                .setKey(KeyspaceMessages.ZERO)
                .setCountOnly(true)
                .setRevision(revision)
                .build();
    }

    private boolean canRead(long revision) {
        try {
            at(revision, () -> call(KVGrpc.getRangeMethod(), probe(revision)));
            return true;
        } catch (DivergedException compacted) {
            return false;
        }
    }

    /** No call reports the compacted revision, so this searches for it. */
    @Override
    public long oldestFrom(long revision) {
        if (canRead(revision)) {
            return revision;
        }
        long gone = revision;
        long kept = Math.max(revision, head().revision());
        while (kept - gone > 1) {
            long middle = gone + (kept - gone) / 2;
            if (canRead(middle)) {
                kept = middle;
            } else {
                gone = middle;
            }
        }
        return kept;
    }

    @Override
    public LastDeletions deletionsAt(long revision) {
        LastDeletions deletions = new LastDeletions();
        if (revision <= 1) {
            return deletions;
        }
        try {
            var stream = watchFrom(revision);
            boolean isFound = false;
            for (WatchResponse reply = next(stream, EVENTS_TIMEOUT);
                    reply != null && !reply.getCanceled();
                    reply = next(stream, EVENTS_TIMEOUT)) {
                for (Event event : reply.getEventsList()) {
                    if (event.getKv().getModRevision() != revision) {
                        return isFound ? deletions : LastDeletions.unknown();
                    }
                    isFound = true;
                    if (event.getType() == Event.EventType.DELETE) {
                        deletions.add(event.getKv().getKey());
                    }
                }
                if (isFound && !reply.getFragment()) {
                    return deletions;
                }
            }
            return LastDeletions.unknown();
        } catch (StatusException noEvents) {
            return LastDeletions.unknown();
        } finally {
            disconnect();
        }
    }

    private BlockingClientCall<WatchRequest, WatchResponse> watchFrom(long revision) throws StatusException {
        disconnect();
        Metadata headers = new Metadata();
        // A member that is cut off then ends the watch.
        headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        var stream = ClientCalls.blockingBidiStreamingCall(
                ClientInterceptors.intercept(at(0, this::signedIn), MetadataUtils.newAttachHeadersInterceptor(headers)),
                WatchGrpc.getWatchMethod(),
                CallOptions.DEFAULT.withMaxInboundMessageSize(PAGE_BYTES_MAX));
        watch = stream;
        NewWatch all = NewWatch.newBuilder()
                .setKey(KeyspaceMessages.ZERO)
                .setRangeEnd(KeyspaceMessages.ZERO)
                .setStartRevision(revision)
                .setFragment(true)
                .build();
        try {
            // The generated request lacks the field for fragments, and carries it as an unknown one.
            stream.write(
                    WatchRequest.newBuilder()
                            .setCreateRequest(WatchCreateRequest.parseFrom(all.toByteString()))
                            .build(),
                    timeout.toMillis(),
                    TimeUnit.MILLISECONDS);
        } catch (InvalidProtocolBufferException | TimeoutException e) {
            throw Status.UNAVAILABLE.withCause(e).asException();
        } catch (InterruptedException e) {
            throw Waits.interrupted(e);
        }
        return stream;
    }

    /** Returns null if the watch stays silent while etcd answers other calls, so that a pause of either side is not mistaken for that. */
    private @Nullable WatchResponse next(BlockingClientCall<WatchRequest, WatchResponse> stream, Duration patience)
            throws StatusException {
        for (long waited = 0; waited < patience.toMillis(); waited += EVENTS_POLL_MILLIS) {
            try {
                return stream.read(EVENTS_POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException silent) {
                head();
            } catch (InterruptedException e) {
                throw Waits.interrupted(e);
            }
        }
        return null;
    }

    @Override
    public List<MirrorStep.Revision> revisions(long after, long wanted) {
        try {
            var stream = watch;
            if (stream == null || batch.taken() != after) {
                stream = watchFrom(after + 1);
                batch = new RevisionBatch(after);
                isFirstReply = true;
            }
            while (batch.wantsMore(wanted)) {
                WatchResponse reply = next(stream, timeout);
                if (reply != null && reply.getCompactRevision() != 0) {
                    throw DivergedException.compacted(batch.taken() + 1);
                } else if (reply == null || reply.getCanceled()) {
                    throw Status.UNAVAILABLE
                            .withDescription(
                                    reply == null
                                            ? "its watch sends no events"
                                            : "it has cancelled the watch: " + reply.getCancelReason())
                            .asException();
                } else if (reply.getEventsCount() > 0) {
                    add(reply);
                }
            }
            return batch.take();
        } catch (StatusException e) {
            disconnect();
            throw unreadable(e);
        }
    }

    private void add(WatchResponse reply) {
        long first = reply.getEvents(0).getKv().getModRevision();
        // A watch that catches up may begin at the compacted revision, of which etcd has kept only the puts.
        if ((isFirstReply || reply.getHeader().getRevision() > first) && !canRead(first - 1) && canRead(first)) {
            throw DivergedException.compacted(first - 1);
        }
        isFirstReply = false;
        for (Event event : reply.getEventsList()) {
            if (event.getKv().getKey().size() > Limits.MAX_KEY_BYTES
                    || event.getKv().getValue().size() > KeyspaceMessages.LARGEST_REQUEST_BYTES) {
                throw new DivergedException("Revision " + event.getKv().getModRevision()
                        + " has a key or value above the limits of a keyspace");
            }
            batch.add(SnapshotSource.entryOf(event.getKv()));
        }
        if (!reply.getFragment()) {
            batch.endAt(reply.getEvents(reply.getEventsCount() - 1).getKv().getModRevision());
        }
    }

    @Override
    public void disconnect() {
        if (watch != null) {
            watch.cancel("the watch is no longer needed", null);
            watch = null;
        }
    }

    private synchronized Channel signedIn() {
        if (signedIn == null) {
            Channel channel = members.get(member);
            Metadata headers = new Metadata();
            if (!user.getName().isEmpty()) {
                headers.put(
                        TOKEN,
                        ClientCalls.blockingUnaryCall(channel, AuthGrpc.getAuthenticateMethod(), options(), user)
                                .getToken());
            }
            signedIn = ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
        }
        return signedIn;
    }

    private CallOptions options() {
        return CallOptions.DEFAULT.withDeadlineAfter(timeout).withMaxInboundMessageSize(PAGE_BYTES_MAX);
    }

    /** Calls etcd. It tries each member that fails, and signs in again if the token has expired. */
    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        for (int tries = 0; ; tries++) {
            try {
                return ClientCalls.blockingUnaryCall(signedIn(), method, options(), request);
            } catch (StatusRuntimeException e) {
                Status.Code code = e.getStatus().getCode();
                boolean isDown = code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
                boolean isExpired = code == Status.Code.UNAUTHENTICATED
                        || String.valueOf(e.getMessage()).contains("auth store is old");
                if (isDown || isExpired) {
                    signOut(isDown);
                }
                if (!(isDown && tries + 1 < members.size()) && !(isExpired && tries < members.size())) {
                    throw e;
                }
            }
        }
    }

    private synchronized void signOut(boolean triesNext) {
        signedIn = null;
        member = (member + (triesNext ? 1 : 0)) % members.size();
    }

    /** Translates the failures of a read at a revision, or at 0 for the current one. */
    private <T> T at(long revision, Supplier<T> read) {
        try {
            return read.get();
        } catch (StatusRuntimeException e) {
            throw revision != 0 && e.getStatus().getCode() == Status.Code.OUT_OF_RANGE
                    ? DivergedException.compacted(revision)
                    : unreadable(e);
        }
    }

    private <Q, R> R ask(MethodDescriptor<Q, R> method, Q request) {
        return at(0, () -> call(method, request));
    }

    @Override
    public boolean hasUsers() {
        try {
            return !user.getName().isEmpty()
                    || call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
                                    .getUsersCount()
                            > 0
                    || call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
                                    .getRolesCount()
                            > 0;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() != Status.Code.UNIMPLEMENTED;
        }
    }

    /** Downloads a snapshot only if the users have changed. */
    @Override
    public AccessRules users(boolean isExact) {
        if (!hasUsers()) {
            return AccessRules.getDefaultInstance();
        }
        long version = at(0, this::authRevision);
        if (usersExpiry == null || version != usersVersion || (version == 0 && usersExpiry.isExpired(clock))) {
            users = users();
            usersVersion = version;
            usersExpiry = Deadline.after(clock, USERS_AGE_MAX);
        }
        return users;
    }

    /** Rises with each change of a user or role; 0 for etcd 3.4. */
    private long authRevision() {
        try {
            AuthStatusReply status = call(AUTH_STATUS, StatusRequest.getDefaultInstance());
            // Enabling authentication leaves the revision as it is.
            return 2 * status.getAuthRevision() + (status.getEnabled() ? 2 : 1);
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
                throw e;
            }
            return 0;
        }
    }

    /** etcd hands out password hashes only in a snapshot, so this downloads one into a temporary file that only its owner can read. */
    @Override
    public AccessRules users() {
        try {
            Path file = Files.createTempFile("ringkv-import", ".db");
            file.toFile().deleteOnExit();
            try {
                download(file);
                return SnapshotSource.with(file, Objects.requireNonNull(file.getParent()), SnapshotSource::users);
            } finally {
                Files.delete(file);
            }
        } catch (IOException | StatusRuntimeException e) {
            throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                    .sentence(
                            "Cannot download the snapshot with the users of etcd at " + address + ": " + e.getMessage())
                    .advice("Sign in to etcd with the role root, and check that " + System.getProperty("java.io.tmpdir")
                            + " has room for the snapshot")
                    .build();
        }
    }

    private void download(Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            Iterator<SnapshotResponse> replies = MaintenanceGrpc.newBlockingStub(signedIn())
                    .withDeadlineAfter(SNAPSHOT_TIMEOUT)
                    .snapshot(SnapshotRequest.getDefaultInstance());
            while (replies.hasNext()) {
                replies.next().getBlob().writeTo(out);
            }
        }
    }

    /** A member lists the leases that it has applied, so a linearizable read comes first. */
    @Override
    public List<Entry> leases(LongPredicate isKnown) {
        head();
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
        List<Entry> found = new ArrayList<>();
        for (List<Long> some : Iterables.partition(leases, LOOKUPS_AT_ONCE)) {
            Map<LeaseTimeToLiveRequest, Future<LeaseTimeToLiveResponse>> replies = new LinkedHashMap<>();
            for (long id : some) {
                LeaseTimeToLiveRequest request =
                        LeaseTimeToLiveRequest.newBuilder().setID(id).build();
                replies.put(
                        request,
                        ClientCalls.futureUnaryCall(
                                at(0, this::signedIn).newCall(LeaseGrpc.getLeaseTimeToLiveMethod(), options()),
                                request));
            }
            replies.forEach((request, reply) -> {
                LeaseTimeToLiveResponse lease;
                try {
                    lease = Waits.result(reply);
                } catch (StatusRuntimeException e) {
                    lease = ask(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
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
            page = at(revision, () -> readPage(request));
            for (KeyValue key : page.getKvsList()) {
                keys.accept(SnapshotSource.entryOf(key));
                request.setKey(key.getKey().concat(KeyspaceMessages.ZERO));
            }
            request.setLimit(
                    Math.min(PAGE_KEYS_MAX, (page.getSerializedSize() < PAGE_BYTES ? 2 : 1) * request.getLimit()));
        } while (page.getMore());
    }

    /** etcd limits a page only by its number of keys, so one that is too large is read again with fewer. */
    private RangeResponse readPage(RangeRequest.Builder request) {
        try {
            return call(KVGrpc.getRangeMethod(), request.build());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.RESOURCE_EXHAUSTED || request.getLimit() == 1) {
                throw e;
            }
            return readPage(request.setLimit(Math.max(1, request.getLimit() / 16)));
        }
    }

    @Override
    public long countKeys(long revision) {
        return at(
                        revision,
                        () -> call(
                                KVGrpc.getRangeMethod(),
                                probe(revision).toBuilder()
                                        .setRangeEnd(KeyspaceMessages.ZERO)
                                        .build()))
                .getCount();
    }

    @Override
    public List<KeyspaceAlarm> alarms() {
        return ask(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance()).getAlarmsList().stream()
                .map(alarm -> KeyspaceAlarm.newBuilder()
                        .setMember(alarm.getMemberID())
                        .setCorrupt(alarm.getAlarm() == AlarmType.CORRUPT)
                        .build())
                .toList();
    }

    /** NOSPACE would let deletions and lease expiry go on. CORRUPT refuses both, and leaves ranges, watches and renewals. */
    @Override
    public void raise(long fence) {
        change(AlarmRequest.AlarmAction.ACTIVATE, fence);
        try {
            // An expiry is a revocation too. No lease has this id.
            call(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(fence).build());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.DATA_LOSS) {
                return;
            } else if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
                throw unreadable(e);
            }
        }
        throw new RingKvException(
                ErrorCode.SAFETY_REFUSED, "etcd at " + address + " still takes writes despite the alarm CORRUPT");
    }

    @Override
    public void lift(long fence) {
        change(AlarmRequest.AlarmAction.DEACTIVATE, fence);
    }

    private void change(AlarmRequest.AlarmAction action, long fence) {
        ask(
                MaintenanceGrpc.getAlarmMethod(),
                AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(AlarmType.CORRUPT)
                        .setMemberID(fence)
                        .build());
    }

    private RingKvException unreadable(Exception failure) {
        Throwable cause = failure.getCause();
        if (cause instanceof InterruptedException interruption) {
            return Waits.interrupted(interruption);
        }
        return RingKvException.builder(ErrorCode.UNAVAILABLE)
                .sentence("Cannot read etcd at " + address + ": " + failure.getMessage()
                        + (cause == null ? "" : " (" + cause.getMessage() + ")"))
                .advice("Check --from-etcd and the --etcd-... options")
                .build();
    }
}
