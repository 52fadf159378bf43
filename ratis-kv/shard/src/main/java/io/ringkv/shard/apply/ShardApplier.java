package io.ringkv.shard.apply;

import io.ringkv.common.Feature;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.DecideOp;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.EndRestoreOp;
import io.ringkv.rpc.EndSplit;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.LeaseOp;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.SetTtlClockOp;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.rpc.TxnOp;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.ClientSession;
import io.ringkv.shard.KeyChange;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.RecordSource;
import io.ringkv.shard.SessionIds;
import io.ringkv.shard.SessionTable;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.shard.StoredResult;
import io.ringkv.shard.expiry.ExpiryOperations;
import io.ringkv.shard.history.TimelineLog;
import io.ringkv.shard.keyspace.KeyspaceOperations;
import io.ringkv.shard.split.SplitOperations;
import io.ringkv.shard.txn.HoldOperations;
import io.ringkv.shard.txn.RangeDeletion;
import io.ringkv.shard.txn.TransactionOperations;
import io.ringkv.shard.write.EntryChanges;
import io.ringkv.shard.write.IdempotencyRecords;
import io.ringkv.shard.write.WriteExecutor;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.EntryHeader;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.MalformedBytesException;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.shardlog.proto.ForgetOp;
import io.ringkv.shardlog.proto.PurgeOp;
import io.ringkv.shardlog.proto.RejectOp;
import io.ringkv.shardlog.proto.RestoreMarkOp;
import io.ringkv.shardlog.proto.SplitBeginOp;
import io.ringkv.shardlog.proto.TrimOp;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies the operations of an entry to the shard state, in order, and computes their outcomes. The changed records are
 * handed out as one set, for the store to take in one step.
 *
 * <p>For an operation of a session, in this order:
 *
 * <ol>
 *   <li>the session is unknown: SESSION_EXPIRED;
 *   <li>the floor is raised, results below it are dropped;
 *   <li>the sequence is below the floor: ABANDONED;
 *   <li>a result is stored: it is the outcome;
 *   <li>the sequence is 1024 or more above the floor: SEQUENCE_OUT_OF_WINDOW;
 *   <li>a token lies outside the shard's range, or a key is locked: NOT_RESPONSIBLE or LOCKED, not stored;
 *   <li>conditions decide, records change, the result is stored, refusals too.
 * </ol>
 *
 * <p>So a duplicate is recognised before range and epoch are looked at. Everything here is a function of the state and
 * the entry. A body that is not what its type says is a refusal, because a client may have sent it; an entry that this
 * release cannot understand is an exception. Not thread-safe.
 */
public final class ShardApplier {

    private static final List<ErrorCode> REJECTIONS =
            List.of(ErrorCode.TXN_CONFLICT, ErrorCode.LOCK_LOST, ErrorCode.LEASE_ENDED);

    private final ShardState state;
    private final EntryChanges changes;
    private final WriteExecutor executor;
    private final IdempotencyRecords idempotency;
    private final ControlOperations control;

    private final TransactionOperations transactions;
    private final ExpiryOperations expiry;
    private final HoldOperations holds;
    private final TimelineLog timelines;
    private final SplitOperations splits;
    private final RestoreOperations restore;
    private final KeyspaceOperations keyspaces;

    /**
     * @param state changed by every entry
     * @param records the records as of the entries before
     */
    public ShardApplier(ShardState state, RecordSource records) {
        this.state = state;
        this.changes = new EntryChanges(state, records);
        this.executor = new WriteExecutor(changes);
        this.idempotency = new IdempotencyRecords(changes);
        this.transactions = new TransactionOperations(changes);
        this.expiry = new ExpiryOperations(changes);
        this.holds = new HoldOperations(changes);
        this.timelines = changes.timelines();
        this.splits = new SplitOperations(changes);
        this.restore = new RestoreOperations(changes);
        this.keyspaces = new KeyspaceOperations(changes);
        this.control = new ControlOperations(state);
    }

    /**
     * The result of applying an entry.
     *
     * @param outcomes one per operation
     * @param changes records to be stored
     * @param keyChanges those of users' keys, for the feed
     * @param installed the staged records that the state now counts, and that the store must add; null for almost all
     *     entries
     */
    public record Applied(
            List<OperationOutcome> outcomes,
            ChangeSet changes,
            List<KeyChange> keyChanges,
            @Nullable StagedRecords installed) {}

    /**
     * Applies an entry to the state.
     *
     * @param term the Raft term of the entry
     * @throws EntryFormatException if the entry demands a level this release does not know
     * @throws MalformedBytesException if a stored record is damaged
     */
    public Applied apply(LogEntry entry, long term) throws EntryFormatException {
        List<OperationOutcome> outcomes = new ArrayList<>(entry.count());
        OperationCursor operation = entry.operations();
        beginEntry(entry.header());
        timelines.beginEntry(entry.header(), term);
        executor.beginEntry();
        expiry.beginEntry();
        restore.beginEntry(entry.count());
        while (operation.next()) {
            outcomes.add(applyOperation(operation, entry.header()));
        }
        return new Applied(outcomes, changes.end(), changes.takeKeyChanges(), restore.installed());
    }

    private void beginEntry(EntryHeader header) {
        ShardMeta meta = state.meta();
        if (meta != null && addressed(meta, header)) {
            state.setMeta(meta.withShardTime(header.shardTimeMillis()));
        }
        changes.begin(header.wallTimeMillis());
    }

    private static boolean addressed(ShardMeta meta, EntryHeader header) {
        return header.shard() == meta.shard().value() && header.incarnation() == meta.incarnation();
    }

    private OperationOutcome applyOperation(OperationCursor operation, EntryHeader header) throws EntryFormatException {
        ShardMeta meta = state.meta();
        if (meta == null) {
            return switch (operation.type()) {
                case CREATE_SHARD -> create(operation, header);
                default -> refusal(ErrorCode.STARTING);
            };
        }
        if (header.shard() != meta.shard().value()) {
            return refusal(ErrorCode.UNKNOWN_SHARD);
        }
        if (header.incarnation() != meta.incarnation()) {
            return refusal(ErrorCode.STALE_INCARNATION);
        }
        if (meta.frozen() && !RestoreOperations.isAllowedWhileClosed(operation.type())) {
            return refusal(ErrorCode.RESTORING);
        }
        return switch (operation.type()) {
            case OPEN -> open(operation, meta);
            case CLOSE -> close(operation);
            case RESOLVE -> resolve(operation, meta);
            case EXPIRE -> control.expire(operation);
            case CREATE_SHARD -> control.createShard(operation, header);
            case FENCE -> control.fence(operation);
            case SET_LEVEL -> control.setLevel(operation);
            case RESTORE_MARK -> restoreMark(operation);
            default -> operation.type().isWrite() ? write(operation, meta) : execute(operation, 0, meta);
        };
    }

    private OperationOutcome create(OperationCursor operation, EntryHeader header) throws EntryFormatException {
        OperationOutcome outcome = control.createShard(operation, header);
        if (outcome.code() == ErrorCode.OK) {
            changes.skipTo(changes.meta().revision());
        }
        return outcome;
    }

    private OperationOutcome restoreMark(OperationCursor operation) {
        long before = changes.revision();
        OperationOutcome outcome = control.restoreMark(operation);
        if (outcome.code() == ErrorCode.OK) {
            changes.skipTo(changes.meta().revision());
            expiry.endAll();
            holds.end();
            splits.recover(Protobuf.body(RestoreMarkOp.parser(), operation));
            keyspaces.recover(changes.revision() - before);
        }
        return outcome;
    }

    private OperationOutcome write(OperationCursor operation, ShardMeta meta) {
        ClientSession session = operation.opening()
                ? openSession(operation.clientHigh(), operation.clientLow(), operation.idleMillis(), meta)
                : state.sessions().find(operation.session());
        if (session == null) {
            return refusal(operation.opening() ? ErrorCode.INVALID_ARGUMENT : ErrorCode.SESSION_EXPIRED);
        }
        session = state.sessions().use(session, operation.floor(), meta.shardTimeMillis());
        OperationOutcome known = knownOutcome(session, operation.sequence());
        if (known != null) {
            return known;
        }
        OperationOutcome outcome =
                changes.history().isEntryFull() || changes.reads().isEntryFull()
                        ? refusal(ErrorCode.OVERLOADED)
                        : execute(operation, session.id(), meta);
        if (outcome.isFinal()) {
            state.sessions().store(session, resultOf(operation.sequence(), outcome));
        }
        return outcome.inSession(session.id());
    }

    /** Executes a write that is new to its session, or an operation without a session that is safe to repeat. */
    private OperationOutcome execute(OperationCursor operation, long session, ShardMeta meta) {
        Opcode type = operation.type();
        if (!type.isActive(meta.level())) {
            return refusal(ErrorCode.OPERATION_UNSUPPORTED);
        }
        if (type.firstLevel() == FeatureLevel.LOWEST) {
            return executor.execute(operation, session, meta.range());
        }
        if (type == Opcode.IDEMPOTENT) {
            return idempotency.execute(operation, session, meta, write -> execute(write, 0, meta));
        }
        try {
            return switch (type) {
                case TXN ->
                    transactions.decide(Protobuf.body(TxnOp.parser(), operation), session, operation.sequence());
                case PREPARE -> transactions.prepare(Protobuf.body(PrepareOp.parser(), operation));
                case COMMIT, ABORT ->
                    transactions.finish(Protobuf.body(FinishOp.parser(), operation), type == Opcode.COMMIT);
                case DECIDE -> transactions.resolve(Protobuf.body(DecideOp.parser(), operation));
                case DELETE_RANGE -> RangeDeletion.apply(changes, Protobuf.body(DeleteRangeOp.parser(), operation));
                case FORGET -> transactions.forget(Protobuf.body(ForgetOp.parser(), operation));
                case GRANT -> expiry.grant(Protobuf.body(GrantOp.parser(), operation));
                case RENEW, REVOKE, FORBID_RENEWAL -> expiry.change(Protobuf.body(LeaseOp.parser(), operation), type);
                case SET_EXPIRY -> expiry.set(Protobuf.body(SetExpiryOp.parser(), operation));
                case SET_TTL_CLOCK -> expiry.setClock(Protobuf.body(SetTtlClockOp.parser(), operation));
                case REJECT -> reject(Protobuf.body(RejectOp.parser(), operation), session, meta);
                case EXPIRE_KEYS -> expiry.expire(Protobuf.body(ExpireKeysOp.parser(), operation), keyspaces::expire);
                case RETAIN -> retain(Protobuf.body(RetainOp.parser(), operation));
                case TRIM -> trim(Protobuf.body(TrimOp.parser(), operation));
                case SPLIT_BEGIN -> splits.begin(Protobuf.body(SplitBeginOp.parser(), operation));
                case SPLIT_END -> splits.end(Protobuf.body(EndSplit.parser(), operation));
                case PURGE -> splits.purge(Protobuf.body(PurgeOp.parser(), operation));
                case LOAD -> restore.load(Protobuf.aliasedBody(LoadOp.parser(), operation));
                case END_RESTORE -> restore.end(Protobuf.body(EndRestoreOp.parser(), operation));
                case HOLD -> holds.hold(Protobuf.body(HoldOp.parser(), operation));
                case CUT -> cut(Protobuf.body(HoldOp.parser(), operation));
                case RELEASE -> holds.release(Protobuf.body(HoldOp.parser(), operation));
                case KEYSPACE_WRITE, KEYSPACE_RENEW ->
                    keyspaces.write(Protobuf.body(KeyspaceWriteOp.parser(), operation));
                case KEYSPACE_ADMIN -> keyspaces.administer(Protobuf.body(KeyspaceAdminOp.parser(), operation));
                default -> throw new IllegalArgumentException("operation type: " + type);
            };
        } catch (MalformedBytesException e) {
            return refusal(ErrorCode.INVALID_ARGUMENT);
        }
    }

    private OperationOutcome trim(TrimOp operation) {
        if (operation.getAll()) {
            keyspaces.compact(keyspace -> true);
        } else if (operation.getKeyspacesCount() > 0) {
            Set<String> names = Set.copyOf(operation.getKeyspacesList());
            keyspaces.compact(keyspace -> names.contains(keyspace.getName()));
        }
        return changes.history().trim(operation);
    }

    private OperationOutcome cut(HoldOp operation) {
        OperationOutcome outcome = holds.cut(operation);
        if (outcome.code() != ErrorCode.OK) {
            return outcome;
        }
        keyspaces.pinAll(outcome.revision());
        return timelines.describe(outcome);
    }

    private OperationOutcome retain(RetainOp operation) {
        if (operation.hasArchived() && Feature.TIMELINES.isActive(changes.meta().level())) {
            return timelines.archived(operation.getArchived());
        }
        return operation.getFeed() && changes.feedPins().areAllowed()
                ? changes.feedPins().retain(operation)
                : changes.history().retain(operation);
    }

    private OperationOutcome reject(RejectOp operation, long session, ShardMeta meta) {
        OperationOutcome rejection = refusal(REJECTIONS.stream()
                .filter(code -> code.number() == operation.getCode())
                .findFirst()
                .orElse(ErrorCode.INVALID_ARGUMENT));
        return operation.getIdempotent().isEmpty()
                ? rejection
                : idempotency.execute(
                        OperationCursor.of(
                                Opcode.IDEMPOTENT, operation.getIdempotent().toByteArray()),
                        session,
                        meta,
                        write -> rejection);
    }

    /** The outcome that the session table alone decides, or null when the request is new and may be executed. */
    private static @Nullable OperationOutcome knownOutcome(ClientSession session, long sequence) {
        if (sequence < session.floor()) {
            return outcome(ErrorCode.ABANDONED, session.id());
        }
        StoredResult stored = session.result(sequence);
        if (stored != null) {
            return new OperationOutcome(
                    stored.code(), stored.revision(), stored.number(), stored.failedIndex(), null, session.id(), true);
        }
        // Not floor + WINDOW, which may overflow: the sequence is at or above the floor, which is at least 1.
        if (sequence - session.floor() >= ClientSession.WINDOW) {
            return outcome(ErrorCode.SEQUENCE_OUT_OF_WINDOW, session.id());
        }
        return null;
    }

    private static StoredResult resultOf(long sequence, OperationOutcome outcome) {
        return new StoredResult(sequence, outcome.code(), outcome.revision(), outcome.number(), outcome.failedIndex());
    }

    private OperationOutcome open(OperationCursor operation, ShardMeta meta) {
        ClientSession session;
        try {
            control.readOpen(operation);
            session = openSession(control.clientHigh(), control.clientLow(), control.idleMillis(), meta);
        } catch (MalformedBytesException e) {
            session = null;
        }
        if (session == null) {
            return refusal(ErrorCode.INVALID_ARGUMENT);
        }
        // Clients put the revision of a result into their session tokens, so it must be a real one.
        long opened = SessionIds.isClientBound(session.id()) ? changes.revision() : session.id();
        return new OperationOutcome(ErrorCode.OK, opened, session.id(), 0, null, session.id(), false);
    }

    /** Finds or opens the session of a client; null when the client id is invalid. */
    private @Nullable ClientSession openSession(long clientHigh, long clientLow, long idleMillis, ShardMeta meta) {
        if (clientHigh == 0 && clientLow == 0) {
            return null;
        }
        SessionTable sessions = state.sessions();
        ClientId client = new ClientId(clientHigh, clientLow);
        ClientSession known = sessions.find(client);
        if (known != null) {
            return sessions.reopen(known, idleMillis, meta.shardTimeMillis());
        }
        long id = SessionIds.next(sessions, meta.level(), client, changes.consumeRevision());
        return sessions.open(id, client, idleMillis, meta.shardTimeMillis());
    }

    private OperationOutcome close(OperationCursor operation) {
        ClientSession session = state.sessions().find(operation.session());
        if (session == null) {
            return refusal(ErrorCode.SESSION_EXPIRED);
        }
        state.sessions().remove(session);
        return outcome(ErrorCode.OK, session.id());
    }

    private OperationOutcome resolve(OperationCursor operation, ShardMeta meta) {
        ClientSession session = state.sessions().find(operation.session());
        if (session == null) {
            return refusal(ErrorCode.SESSION_EXPIRED);
        }
        session = state.sessions().use(session, operation.floor(), meta.shardTimeMillis());
        long sequence;
        try {
            sequence = control.readResolve(operation);
        } catch (MalformedBytesException e) {
            return outcome(ErrorCode.INVALID_ARGUMENT, session.id());
        }
        OperationOutcome known = knownOutcome(session, sequence);
        if (known != null) {
            return known;
        }
        state.sessions().store(session, new StoredResult(sequence, ErrorCode.ABANDONED, 0, 0, 0));
        return outcome(ErrorCode.ABANDONED, session.id());
    }

    private static OperationOutcome refusal(ErrorCode code) {
        return outcome(code, 0);
    }

    private static OperationOutcome outcome(ErrorCode code, long session) {
        return new OperationOutcome(code, 0, 0, 0, null, session, false);
    }
}
