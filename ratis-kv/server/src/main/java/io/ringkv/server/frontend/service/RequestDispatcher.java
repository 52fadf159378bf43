package io.ringkv.server.frontend.service;

import com.google.protobuf.Message;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.Rights;
import io.ringkv.auth.rules.UserShare;
import io.ringkv.common.LevelRefusal;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.batch.ShardBatchers;
import io.ringkv.server.batch.WriteOperation;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.RangeCheck;
import io.ringkv.server.frontend.ReplySink;
import io.ringkv.server.frontend.RestoreCheck;
import io.ringkv.server.frontend.ServingState;
import io.ringkv.server.frontend.SessionTableLimit;
import io.ringkv.server.frontend.access.Ownership;
import io.ringkv.server.frontend.access.RequestAccess;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.frontend.migration.MigrationGate;
import io.ringkv.server.frontend.read.ReadExecutor;
import io.ringkv.server.frontend.write.ClaimRequest;
import io.ringkv.server.frontend.write.LeaderFields;
import io.ringkv.server.frontend.write.LeaseCheck;
import io.ringkv.server.frontend.write.WriteRequest;
import io.ringkv.server.replica.DivisionView;
import io.ringkv.server.replica.LoadSample;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.disk.DiskWatch;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.engine.EngineStats;
import org.jspecify.annotations.Nullable;

/**
 * Validates each request and routes it: writes to the batcher of their shard, reads to {@link ReadExecutor}.
 *
 * <p>A request that is rejected here was definitely not appended to a log, and the reply says so. Range and leadership
 * are checked early to save a Raft round trip; the authoritative checks happen when the operation is applied or the
 * read is confirmed.
 *
 * <p>Threading: called from event loops; nothing here blocks.
 */
final class RequestDispatcher {

    private final FrontendContext context;
    private final ReplicaHost host;
    private final ShardBatchers batchers;
    private final ReadExecutor reads;
    private final DiskWatch disk;
    private final LeaseCheck leases;
    private final KeyspaceTurns turns;
    private volatile ServingState state = ServingState.STARTING;

    /** Told of each request, after its memory has been charged and before it may begin to wait. */
    volatile Runnable onRequest = () -> {};

    RequestDispatcher(
            FrontendContext context,
            ReplicaHost host,
            ShardBatchers batchers,
            ReadExecutor reads,
            LeaseCheck leases,
            KeyspaceTurns turns) {
        this.turns = turns;
        this.context = context;
        this.host = host;
        this.batchers = batchers;
        this.reads = reads;
        this.disk = context.disk();
        this.leases = leases;
    }

    FrontendContext context() {
        return context;
    }

    void setState(ServingState newState) {
        state = newState;
    }

    /** Takes over a request: the sink gets its answer, perhaps before this call returns, and is flushed if later. */
    void handle(RequestHeader request, ReplySink sink) {
        onRequest.run();
        long now = context.clock().nanos();
        OperationType type = Opcode.fromClient(request.type);
        Exchange exchange = new Exchange(
                request, type == null ? OperationType.OPERATION_TYPE_UNSPECIFIED : type, sink, context.metrics(), now);
        Refusal refusal;
        try {
            refusal = type == null ? RequestChecks.unsupported(request.type) : admit(exchange, type);
        } catch (RingKvException e) {
            refusal = Refusal.of(e);
        } catch (RuntimeException e) {
            refusal = KeyspaceTurns.unexpected(exchange, e);
        }
        if (refusal != null) {
            exchange.answer(EncodedReply.of(refusal), now);
        }
    }

    /** Rejects a request without examining it. */
    void refuse(RequestHeader request, ReplySink sink, Refusal refusal) {
        long now = context.clock().nanos();
        OperationType type = Opcode.fromClient(request.type);
        OperationType named = type == null ? OperationType.OPERATION_TYPE_UNSPECIFIED : type;
        new Exchange(request, named, sink, context.metrics(), now).answer(EncodedReply.of(refusal), now);
    }

    /** Hands the request on, or says why not. */
    private @Nullable Refusal admit(Exchange exchange, OperationType type) {
        RequestHeader request = exchange.request();
        Refusal notServing = state.refusal();
        if (notServing != null) {
            return notServing;
        }
        Caller caller = exchange.sink().caller();
        Rights rights = RequestAccess.signIn(caller, type, request);
        Refusal invalid = RequestChecks.checkHeader(request, type);
        if (invalid != null) {
            return invalid;
        }
        OperationBody body = OperationBody.read(type, request);
        RequestAccess.check(caller, rights, type, request, body);
        exchange.allowedBy(rights);
        ShardReplica replica = host.replica(new ShardId(request.shard));
        if (replica == null) {
            return noReplica(request);
        }
        if (replica.incarnation() != request.incarnation) {
            return context.records()
                    .withRecord(
                            Refusal.of(
                                    ErrorCode.STALE_INCARNATION,
                                    "The request is meant for incarnation " + request.incarnation + " of shard "
                                            + request.shard + "; this server has incarnation " + replica.incarnation()),
                            request);
        }
        if (context.records().isSuperseded(request)) {
            return context.records()
                    .withRecord(
                            Refusal.of(
                                    ErrorCode.STALE_INCARNATION,
                                    "Incarnation " + request.incarnation + " of shard " + request.shard
                                            + " has been superseded: the shard was recovered with data loss"),
                            request);
        }
        if (type == OperationType.OPERATION_TYPE_CLAIM) {
            if (!replica.serving()) {
                return notLeading(replica, request);
            }
            ClaimRequest.start(exchange, replica, body, context);
            return null;
        }
        countLoad(replica, body);
        if (Opcode.of(type).isRead()) {
            exchange.readAllowed(body);
            return turns.start(exchange, body, () -> reads.start(exchange, replica, body));
        }
        if (caller != null) {
            Ownership.bind(caller, type, request, body.parsed());
        }
        return admitWrite(exchange, type, replica, body, rights);
    }

    private @Nullable Refusal admitWrite(
            Exchange exchange, OperationType type, ShardReplica replica, OperationBody body, Rights rights) {
        RequestHeader request = exchange.request();
        if (!replica.serving()) {
            return notLeading(replica, request);
        }
        ShardMeta meta;
        long session;
        try {
            meta = replica.reader().meta();
            session = SessionOwnership.sessionOf(
                    request, replica.reader(), exchange.sink().caller(), rights);
        } catch (EngineClosedException e) {
            return ReadExecutor.notServing(replica);
        }
        if (meta == null) {
            return Refusal.of(ErrorCode.LEADER_NOT_READY, "The first entry of the shard is not applied yet");
        }
        Opcode logType = Opcode.of(type);
        Refusal closed = MigrationGate.check(meta);
        closed = closed == null ? RestoreCheck.check(type, meta) : closed;
        closed = closed == null ? RestoreCheck.checkInstall(body.parsed(), replica) : closed;
        if (closed != null) {
            return closed;
        }
        Refusal refusal = logType == Opcode.RESOLVE
                ? RangeCheck.checkEpoch(request, meta, context.records())
                : checkWrite(logType, body, meta, replica);
        if (refusal != null) {
            return refusal;
        }
        try {
            refusal = logType == Opcode.GRANT ? checkLeaseShare(replica, rights) : checkClock(body.parsed(), replica);
            refusal = refusal == null ? checkSessions(exchange, logType, replica, rights) : refusal;
            refusal = refusal == null ? checkForm(body.parsed()) : refusal;
        } catch (EngineClosedException e) {
            return ReadExecutor.notServing(replica);
        }
        if (refusal != null) {
            return refusal;
        }
        ClientId client = request.session == 0 && logType.isWrite() ? request.clientIdOrNull() : null;
        WriteOperation operation = new WriteOperation(
                logType,
                session,
                logType.isWrite() ? request.sequence : 0,
                request.floor,
                client,
                request.sessionIdleMillis,
                request.frame,
                request.bodyOffset,
                request.bodyLength);
        Message completed = LeaderFields.complete(exchange, logType, body.parsed(), meta, disk);
        if (completed != null) {
            operation = operation.replacedBy(logType, completed.toByteArray());
        }
        return turns.start(
                exchange,
                body,
                new WriteRequest(exchange, operation, body, batchers.of(replica), leases, context)::start);
    }

    private @Nullable Refusal checkForm(@Nullable MessageBody body) {
        Refusal outdated = OutdatedWrites.check(body);
        Refusal early = MigrationGate.checkWrite(
                body, outdated != null, context.records().shardMap());
        return early == null ? outdated : early;
    }

    private @Nullable Refusal checkSessions(Exchange exchange, Opcode type, ShardReplica replica, Rights rights) {
        RequestHeader request = exchange.request();
        boolean opens = type == Opcode.OPEN || (type.isWrite() && request.session == 0);
        if (!opens && type != Opcode.RESOLVE && (!type.isWrite() || request.floor == request.sequence)) {
            return null;
        }
        EngineStats stats = replica.stats();
        long sessionsMax = opens ? context.sessions().sessionsMax(stats) : Integer.MAX_VALUE;
        // A RESOLVE may store a result too, but clients need it most when the table is full.
        // One user's share of the raised limit must stay below the normal one.
        long bytesMax = context.sessions().bytesMax(stats);
        if (type == Opcode.RESOLVE) {
            bytesMax += bytesMax / (rights.user().isEmpty() ? 1 : 8);
        }
        int retryAfterMillis = context.settings().retryAfterMillis();
        Caller caller = exchange.sink().caller();
        return caller == null || rights.user().isEmpty()
                ? SessionTableLimit.check(stats, sessionsMax, bytesMax, retryAfterMillis)
                : SessionTableLimit.checkShare(
                        stats, replica.reader().usage(), caller.tag(), sessionsMax, bytesMax, retryAfterMillis);
    }

    private static @Nullable Refusal checkClock(@Nullable MessageBody body, ShardReplica replica) {
        return body == null
                        || replica.wallClock().agreedMillis().isPresent()
                        || !body.usesWallClock(
                                replica.reader().summary().control().getWallClockTtls())
                ? null
                : Refusal.of(
                        ErrorCode.UNAVAILABLE,
                        "The write has a wall-clock deadline, but no majority of the servers' clocks agrees on the time; see ringkv doctor");
    }

    private static @Nullable Refusal checkLeaseShare(ShardReplica replica, Rights rights) {
        if (!UserShare.appliesTo(rights)) {
            return null;
        }
        long own = replica.reader().usage().leases().of(AccessChanges.tag(rights.user()));
        return UserShare.isUsedUp(own, replica.reader().summary().counts().leases(), Limits.MAX_LEASES)
                ? Refusal.of(
                        ErrorCode.TOO_MANY_LEASES, UserShare.describe(own, Limits.MAX_LEASES, "leases of the shard"))
                : null;
    }

    private @Nullable Refusal checkWrite(Opcode type, OperationBody body, ShardMeta meta, ShardReplica replica) {
        if (!type.isActive(meta.level())) {
            // A replica of the previous release would stop at this type.
            return Refusal.of(
                    new LevelRefusal("The operation " + type, type.firstLevel(), "shard " + meta.shard(), meta.level())
                            .toException());
        }
        MessageBody parsed = body.parsed();
        Refusal outside = RangeCheck.check(body, meta, context.records());
        if (outside != null) {
            return outside;
        }
        if (parsed != null && !parsed.shards().stream().allMatch(context.records()::knows)) {
            // A transaction with a shard that does not exist could never be finished.
            return Refusal.of(
                    ErrorCode.UNAVAILABLE, "The transaction names a shard that is not in this server's shard map");
        }
        return body.grows() ? checkDisk(replica) : null;
    }

    /** Clients do not retry READ_ONLY, so it is premature while the next leader may have space. */
    private @Nullable Refusal checkDisk(ShardReplica replica) {
        String tooFull = disk.growthRefusal();
        if (tooFull == null) {
            return null;
        }
        boolean mayMove = disk.awaitsHandOver() && replica.division().voters().size() > 1;
        return Refusal.of(mayMove ? ErrorCode.LEADER_NOT_READY : ErrorCode.READ_ONLY, tooFull);
    }

    private static void countLoad(ShardReplica replica, OperationBody body) {
        LoadSample load = replica.load();
        if (load != null && body.keyCount() > 0 && load.count()) {
            load.add(body.token(0), body.parsed() == null ? body.key(0) : new byte[0]);
        }
    }

    private Refusal noReplica(RequestHeader request) {
        ShardRecord known = context.records().find(request);
        Refusal refusal = Refusal.of(ErrorCode.UNKNOWN_SHARD, "This server has no replica of shard " + request.shard);
        return known == null
                ? refusal
                : context.records().withRecord(refusal.withFault(known.id(), host.lossOf(known.group())), request);
    }

    private Refusal notLeading(ShardReplica replica, RequestHeader request) {
        DivisionView view = replica.division();
        Refusal refusal;
        if (!view.running()) {
            refusal = Refusal.of(
                    ErrorCode.UNAVAILABLE,
                    "The replica of shard " + replica.shard() + " on this server is not running; its state is "
                            + view.lifeCycle());
        } else if (view.leader()) {
            refusal = Refusal.busy(
                    ErrorCode.LEADER_NOT_READY,
                    "The replica of shard " + replica.shard() + " was just elected",
                    context.settings().retryAfterMillis());
        } else {
            refusal = Refusal.of(
                            ErrorCode.NOT_LEADER,
                            "The replica of shard " + replica.shard() + " on this server is not the leader")
                    .withLeader(view.leaderHint());
        }
        return context.records().withRecordIfNewer(context.quorum().explain(refusal, replica), request);
    }
}
