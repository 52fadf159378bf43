package io.ringkv.server.frontend.read;

import com.google.protobuf.Message;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.AwaitLockOp;
import io.ringkv.rpc.AwaitLockResult;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.CountOp;
import io.ringkv.rpc.DeletionsOp;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.VersionsOp;
import io.ringkv.server.activity.KeyspaceActivity;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.RangeCheck;
import io.ringkv.server.frontend.RedirectHints;
import io.ringkv.server.frontend.RestoreCheck;
import io.ringkv.server.frontend.access.Ownership;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.ReadResultWriter;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.frontend.codec.ScanFields;
import io.ringkv.server.frontend.migration.MigrationGate;
import io.ringkv.server.replica.LoadSample;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.TransactionTable;
import io.ringkv.shard.history.TimelineLog;
import io.ringkv.store.disk.DiskWatch;
import io.ringkv.store.query.CountQueries;
import io.ringkv.store.query.DeletionQueries;
import io.ringkv.store.query.ExpiryQueries;
import io.ringkv.store.query.HistoryQueries;
import io.ringkv.store.query.KeyspaceQueries;
import io.ringkv.store.query.QueryResult;
import io.ringkv.store.read.KeyLockedException;
import io.ringkv.store.read.ScanPage;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.read.StoredRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads a replica's state and builds the reply.
 *
 * <p>The range and the revision are taken from the state <em>after</em> the records: so the range was in force when
 * they were read (if its epoch is still that of before), and the revision is at least that of what was read. A client
 * that presents it elsewhere sees no older state there; the revision from before could have let it go back in time.
 */
final class StoreRead {
    private static final long OVERDUE_MILLIS = 1_000;

    private static final int ATTEMPTS = 3;

    private StoreRead() {}

    /**
     * Executes a read.
     *
     * @param ignoresLocks whether it is a stale read
     * @param memoryOnly whether the caller must not wait for the disk
     * @return null if the read is confined to memory and may need the disk
     */
    static @Nullable EncodedReply answer(
            ReadRequest read, ShardReader reader, boolean ignoresLocks, FrontendContext context, boolean memoryOnly) {
        RedirectHints records = context.records();
        OperationType type = read.exchange().type();
        OperationBody body = read.body();
        MessageBody parsed = body.parsed();
        if (!ignoresLocks && reader.summary().transactions().hasLocks()) {
            checkLocks(read);
        }
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            ShardMeta before = reader.meta();
            if (before == null) {
                break;
            }
            Refusal closed = MigrationGate.check(before);
            closed = closed == null ? RestoreCheck.check(type, before) : closed;
            if (closed != null) {
                return EncodedReply.of(closed);
            }
            Refusal outside =
                    type == OperationType.OPERATION_TYPE_SCAN && !body.scan().empty()
                            ? RangeCheck.checkEpoch(read.exchange().request(), before, records)
                            : RangeCheck.check(body, before, records);
            if (outside != null) {
                return EncodedReply.of(outside);
            }
            if (parsed != null && parsed.message() instanceof ChangesOp changes && changes.getFeed()) {
                return memoryOnly ? null : readFeed(read, reader, changes, context.disk());
            }
            if (parsed != null) {
                Function<ShardView, QueryResult> query = notingTimelines(parsed.message(), read, context.disk());
                QueryResult result = memoryOnly ? reader.queryHeap(query) : reader.query(query);
                boolean needsTime = type == OperationType.OPERATION_TYPE_SCAN_AT
                        || (parsed.message() instanceof ChangesOp changes && changes.getWithPrevious());
                return result == null
                        ? null
                        : EncodedReply.of(result)
                                .withTimelines(read.timelines)
                                .withNumber(needsTime ? read.replica().shardTimeMillis() : 0);
            }
            Found found = memoryOnly ? readHeap(read, reader) : read(read, reader);
            if (found == null) {
                return null;
            }
            ShardMeta after = reader.meta();
            if (after != null && after.rangeEpoch() == before.rangeEpoch()) {
                EncodedReply answer = found.answer(after.revision());
                return type != OperationType.OPERATION_TYPE_MULTI_GET
                        ? answer
                        : answer.withRevisionSeen(before.revision())
                                .withNumber(reader.summary().lastDeleteRevision());
            }
        }
        return EncodedReply.of(Refusal.of(
                ErrorCode.UNAVAILABLE, "The shard's token range is not known on this server yet, or is changing"));
    }

    /** @param answer null unless the reader already has all changes */
    private record FeedStart(ShardMeta meta, @Nullable QueryResult answer) {}

    /** The history may have what the feed lacks, as for a backup that has begun below feature level 7. */
    private static EncodedReply readFeed(ReadRequest read, ShardReader reader, ChangesOp changes, DiskWatch disk) {
        Function<ShardView, QueryResult> inHistory = notingTimelines(changes, read, disk);
        FeedStart start = reader.query(view -> {
            read.timelines = TimelineLog.of(view.meta(), view.summary().control());
            // In a later view, a shard without history would call the next revision gone.
            boolean isLevel = read.watchedRevision >= view.meta().revision();
            return new FeedStart(view.meta(), isLevel ? inHistory.apply(view) : null);
        });
        QueryResult result = start.answer() != null
                ? start.answer()
                : HistoryQueries.changesInFeed(reader, start.meta(), changes, read.watchedRevision);
        if (result == null) {
            result = reader.query(inHistory);
        }
        return EncodedReply.of(result).withTimelines(read.timelines);
    }

    /** Waits for the transactions that may have been acknowledged although this shard has not applied their writes. */
    private static void checkLocks(ReadRequest read) {
        MessageBody parsed = read.body().parsed();
        if (parsed == null) {
            if (read.body().keyCount() == 1) {
                checkLock(read, InternalKey.data(read.body().key(0)));
            }
            return;
        }
        switch (parsed.message()) {
            case VersionsOp versions -> checkLock(read, InternalKey.data(versions.getKey()));
            case AwaitLockOp await -> checkLock(read, InternalKey.data(await.getKey()));
            case ChangesOp changes
            when changes.getFromNow() || changes.getConfirm() ->
                KeyFilter.of(changes).forEach(filter -> checkEarlierLocks(read, filter.span()));
            case DeletionsOp deletions -> checkEarlierLocks(read, Span.of(deletions.getSpan()));
            case CountOp count when !count.hasRevision() -> checkEarlierLocks(read, Span.of(count.getSpan()));
            default -> {}
        }
    }

    /** Ignores the parts that were prepared after the read began, so that a stream of transactions cannot starve it. */
    private static void checkEarlierLocks(ReadRequest read, Span span) {
        if (read.startRevision < 0) {
            read.startRevision = Objects.requireNonNull(read.reader().meta()).revision();
        }
        byte[] end = InternalKey.dataEnd(span);
        TransactionTable transactions = read.reader().summary().transactions();
        TransactionTable.Lock lock = transactions.firstLock(InternalKey.data(span.start()), end, false);
        while (lock != null) {
            if (lock.prepareId() <= read.startRevision) {
                throw new KeyLockedException(lock);
            }
            lock = transactions.firstLock(Arrays.copyOf(lock.dataKey(), lock.dataKey().length + 1), end, false);
        }
    }

    /**
     * A read of one key looks at its lock first and at its record second. It waits only for the first part that it
     * meets: a later one was prepared after the read began, so the read may be ordered before it.
     */
    private static void checkLock(ReadRequest read, byte[] dataKey) {
        TransactionTable.Lock lock = read.reader().summary().transactions().lockOf(dataKey);
        TransactionTable.Lock awaited = read.awaitedLock;
        if (lock != null && (awaited == null || awaited.prepareId() == lock.prepareId())) {
            throw new KeyLockedException(lock);
        }
    }

    private static Function<ShardView, QueryResult> notingTimelines(
            Message operation, ReadRequest read, DiskWatch disk) {
        Function<ShardView, QueryResult> query = queryOf(operation, read, disk);
        boolean readsHistory = operation instanceof ChangesOp
                || operation instanceof ScanAtOp
                || (operation instanceof KeyspaceReadOp keyspace && (keyspace.getId() != 0 || keyspace.hasList()));
        return !readsHistory
                ? query
                : view -> {
                    read.timelines = TimelineLog.of(view.meta(), view.summary().control());
                    return query.apply(view);
                };
    }

    private static Function<ShardView, QueryResult> queryOf(Message operation, ReadRequest read, DiskWatch disk) {
        return switch (operation) {
            case CountOp count -> view -> CountQueries.count(view, count);
            case ChangesOp changes
            when changes.getFromNow() ->
                view -> HistoryQueries.start(view, changes, read.replica().shardTimeMillis());
            case ChangesOp changes ->
                view -> HistoryQueries.changes(
                        view,
                        changes,
                        read.watchedRevision,
                        read.replica().wallClock().millis());
            case DeletionsOp deletions -> deletionsQuery(deletions, read, disk);
            case AwaitLockOp await -> lockQuery(await, read);
            case ScanAtOp scan
            when read.exchange().type() == OperationType.OPERATION_TYPE_SCAN_LOADED ->
                view -> HistoryQueries.scanAt(
                        view,
                        scan.toBuilder().setRevision(view.meta().revision()).build(),
                        read.body().scan().range());
            case ScanAtOp scan ->
                view -> HistoryQueries.scanAt(view, scan, read.body().scan().range());
            case VersionsOp versions -> view -> HistoryQueries.versions(view, versions);
            case LeasesOp leases -> leasesQuery(leases, read);
            case KeyspaceReadOp keyspace -> keyspaceQuery(keyspace, read);
            // The generated message types cannot be sealed.
            default ->
                throw new IllegalArgumentException(
                        "not a read: " + operation.getClass().getSimpleName());
        };
    }

    private static Function<ShardView, QueryResult> leasesQuery(LeasesOp leases, ReadRequest read) {
        if (leases.getAttachedKeys()) {
            return view -> ExpiryQueries.attachedKeys(
                    view, leases, key -> read.exchange().rights().mayRead(key, 0, key.length));
        }
        long now = read.replica().shardTimeMillis();
        long term = read.replica().serving() ? read.replica().termIfRunning() : 0;
        return view -> ExpiryQueries.leases(
                view, leases, now, term, id -> Ownership.mayUse(read.exchange().rights(), id));
    }

    private static Function<ShardView, QueryResult> keyspaceQuery(KeyspaceReadOp keyspace, ReadRequest read) {
        long now = read.replica().shardTimeMillis();
        KeyspaceActivity activity = read.replica().keyspaces();
        if (keyspace.hasList() && keyspace.hasSince() && activity != null) {
            return view -> revisions(view, keyspace, activity, read);
        }
        LoadSample load = read.replica().load();
        if (keyspace.getReserveMicros() > 0 && load != null) {
            if (read.reservedWaitMillis < 0) {
                read.reservedWaitMillis = load.schedule().reserve(keyspace.getName(), keyspace.getReserveMicros(), now);
            }
            return view -> QueryResult.of(
                    view.meta().revision(), KeyspacePage.newBuilder().setWaitMillis(read.reservedWaitMillis));
        }
        return view -> {
            read.awaitedKeyspace =
                    keyspace.getChanges().getWait() && KeyspaceQueries.isUnchanged(view.summary(), keyspace)
                            ? keyspace
                            : null;
            return KeyspaceQueries.read(view, keyspace, now);
        };
    }

    private static QueryResult revisions(
            ShardView view, KeyspaceReadOp list, KeyspaceActivity activity, ReadRequest read) {
        TokenRange range = ShardMapMessages.fromMessage(list.getList());
        read.awaitedKeyspace = null;
        if (!view.meta().range().contains(range)) {
            return KeyspaceQueries.read(view, list, 0);
        }
        var keyspaces = view.summary().keyspaces();
        KeyspacePage.Builder page = activity.revisions(keyspaces, range, list.getSince());
        if (list.getWait()
                && page.getOnlyChanged()
                && page.getKeyspacesList().stream()
                        .allMatch(changed -> list.getIgnoredList().contains(changed.getName()))) {
            read.awaitedKeyspace = list;
            read.seenKeyspaces = keyspaces;
        }
        return QueryResult.of(view.meta().revision(), page);
    }

    private static Function<ShardView, QueryResult> lockQuery(AwaitLockOp await, ReadRequest read) {
        LockWaiters.Poll place = Objects.requireNonNull(read.place);
        return view -> {
            place.hasTurn = place.isFirst && view.record(InternalKey.data(await.getKey())) == null;
            AwaitLockResult result = AwaitLockResult.newBuilder()
                    .setTicket(place.ticket)
                    .setTurn(place.hasTurn)
                    .build();
            return new QueryResult(ErrorCode.OK, view.meta().revision(), result, "");
        };
    }

    private static Function<ShardView, QueryResult> deletionsQuery(
            DeletionsOp operation, ReadRequest read, DiskWatch disk) {
        Exchange exchange = read.exchange();
        Caller caller = exchange.sink().caller();
        if (caller != null && operation.hasAuditedKeys() && !read.hasAudited) {
            read.hasAudited = caller.auditDeletionEnd(
                    exchange.request().onBehalfOf, operation.getId(), operation.getAuditedKeys());
        }
        ShardReplica replica = read.replica();
        DeletionQueries.Leader leader = new DeletionQueries.Leader(
                replica.shardTimeMillis(),
                replica.wallClock().millis(),
                disk.historyRoomBytes(),
                replica.stats(),
                read.hasAudited);
        return view -> DeletionQueries.steps(
                view,
                operation,
                leader,
                span -> exchange.rights()
                        .mayReadRange(span.start().toByteArray(), span.end().toByteArray()),
                exchange.rights().meets(Requirement.ADMIN));
    }

    private static @Nullable Found readHeap(ReadRequest read, ShardReader reader) {
        OperationType type = read.exchange().type();
        OperationBody body = read.body();
        if (type == OperationType.OPERATION_TYPE_SCAN) {
            return body.scan().empty() ? scan(read, reader) : null;
        }
        List<@Nullable StoredRecord> stored = reader.multiGetFromMemory(body.keys(), Limits.MAX_PAGE_BYTES);
        if (stored == null) {
            return null;
        }
        return type == OperationType.OPERATION_TYPE_GET ? get(read, stored.get(0)) : multiGet(read, stored);
    }

    private static Found read(ReadRequest read, ShardReader reader) {
        OperationType type = read.exchange().type();
        OperationBody body = read.body();
        return switch (type) {
            case OPERATION_TYPE_GET -> get(read, reader.get(body.key(0)));
            case OPERATION_TYPE_MULTI_GET -> multiGet(read, reader.multiGet(body.keys(), Limits.MAX_PAGE_BYTES));
            case OPERATION_TYPE_SCAN -> scan(read, reader);
            default -> throw new IllegalArgumentException("operation type: " + type + " (expected: a read)");
        };
    }

    /** After downtime, the leader has yet to delete such a key. The client tries again until it has. */
    private static boolean isLongOverdue(ReadRequest read, @Nullable StoredRecord stored) {
        return stored != null
                && ExpiryTime.isWallClock(stored.expiresAt())
                && read.replica().serving()
                && read.replica().wallClock().agreedMillis().orElse(0) - ExpiryTime.epochMillis(stored.expiresAt())
                        > OVERDUE_MILLIS;
    }

    private static Found expiring() {
        return revision ->
                EncodedReply.of(Refusal.of(ErrorCode.LEADER_NOT_READY, "The leader is still deleting expired keys"));
    }

    private static Found get(ReadRequest read, @Nullable StoredRecord stored) {
        if (isLongOverdue(read, stored)) {
            return expiring();
        }
        return stored == null
                ? EncodedReply::absent
                : revision -> EncodedReply.found(
                                new ReadResultWriter(
                                        List.of(stored), read.body().valueWanted(stored.modRevision()), null),
                                revision)
                        .withNumber(
                                stored.expiresAt() == 0
                                        ? 0
                                        : ExpiryTime.now(
                                                stored.expiresAt(),
                                                read.replica().shardTimeMillis(),
                                                read.replica().wallClock().millis()));
    }

    private static Found multiGet(ReadRequest read, @Nullable List<@Nullable StoredRecord> stored) {
        OperationBody body = read.body();
        if (stored == null) {
            Refusal tooLarge = Refusal.of(
                    ErrorCode.FRAME_TOO_LARGE,
                    "The records of the " + body.keyCount() + " keys take more than " + Limits.MAX_PAGE_BYTES
                            + " bytes, the limit of one reply; ask for fewer keys");
            return revision -> EncodedReply.of(tooLarge);
        }
        if (stored.stream().anyMatch(record -> isLongOverdue(read, record))) {
            return expiring();
        }
        List<StoredRecord> present = new ArrayList<>(stored.size());
        for (StoredRecord each : stored) {
            if (each != null) {
                present.add(each);
            }
        }
        return revision -> EncodedReply.found(new ReadResultWriter(present, body.valuesWanted(), null), revision);
    }

    private static Found scan(ReadRequest read, ShardReader reader) {
        ScanFields scan = read.body().scan();
        if (scan.empty()) {
            return revision -> EncodedReply.found(new ReadResultWriter(List.of(), false, null), revision);
        }
        ScanPage page = reader.scan(scan.range());
        // Only transactions name a claim, and they answer later gets from what they have scanned.
        if (read.exchange().request().claim != 0
                && page.records().stream().anyMatch(record -> isLongOverdue(read, record))) {
            return expiring();
        }
        boolean hasTtls = page.records().stream().anyMatch(record -> record.expiresAt() != 0);
        return revision -> EncodedReply.found(
                        new ReadResultWriter(page.records(), !scan.keysOnly(), page.next()), page.revision())
                .withNumber(hasTtls ? read.replica().shardTimeMillis() : 0);
    }

    /** What was read, to be completed by the revision. */
    private interface Found {
        EncodedReply answer(long revision);
    }
}
