package io.ringkv.store.query;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.CountResult;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shard.expiry.ExpiryOperations;
import io.ringkv.shard.history.HistoryKeys;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shard.keyspace.KeyspaceLeases;
import io.ringkv.shard.keyspace.KeyspaceOperations;
import io.ringkv.shard.keyspace.KeyspaceRefusedException;
import io.ringkv.shard.keyspace.TxnBudget;
import io.ringkv.shard.keyspace.TxnPlan;
import io.ringkv.shardlog.proto.ChangeRecord;
import io.ringkv.shardlog.proto.LeaseRecord;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Answers KEYSPACE_READ; see keyspace.proto. An instance builds one page.
 *
 * <p>Invariant: a page checks the shard's range and the keyspace's floor in the view from which it takes its entries.
 */
public final class KeyspaceQueries {
    /** A page visits at most this many keys, because applying may have to wait for it. */
    private static final int KEYS_MAX = 4_096;

    /** With one more change, which may have two values of the default size, a page still fits into a frame. */
    private static final int PAGE_BYTES = Limits.MAX_PAGE_BYTES / 2;

    /**
     * Bounds the conditions of a transaction at an old revision, which also pass the keys and versions of other times.
     */
    private static final int DECIDE_PAGES = 64;

    private final ShardView view;
    private final KeyspaceRecord keyspace;
    private final KeyspacePage.Builder page = KeyspacePage.newBuilder();
    private long pageBytes;
    private long bytesRead;
    private int visited;

    private KeyspaceQueries(ShardView view, KeyspaceRecord keyspace) {
        this.view = view;
        this.keyspace = keyspace;
    }

    /** Answers an operation at this shard time. */
    public static QueryResult read(ShardView shard, KeyspaceReadOp operation, long now) {
        long shardRevision = shard.meta().revision();
        if (operation.hasList()) {
            TokenRange range = ShardMapMessages.fromMessage(operation.getList());
            return shard.meta().range().contains(range)
                    ? QueryResult.of(
                            shardRevision,
                            KeyspacePage.newBuilder()
                                    .addAllKeyspaces(shard.summary().keyspacesIn(range)))
                    : HistoryQueries.rangeChanged(shard);
        }
        Token token = KeyspaceMessages.tokenOf(operation.getName());
        KeyspaceRecord keyspace = shard.summary().keyspaces().get(token);
        if (keyspace == null || !keyspace.getName().equals(operation.getName())) {
            keyspace = KeyspaceRecord.getDefaultInstance();
        }
        try {
            KeyspaceRefusedException.unless(shard.meta().range().contains(token), ErrorCode.NOT_RESPONSIBLE);
            if (operation.hasAccessVersion() && keyspace.getState() != KeyspaceRecord.State.DELETED) {
                KeyspaceOperations.checkAccessVersion(operation.getAccessVersion(), keyspace);
            }
            return QueryResult.of(
                    shardRevision,
                    operation.hasDescribe()
                            ? KeyspacePage.newBuilder().addKeyspaces(keyspace)
                            : new KeyspaceQueries(new KeyspaceView(shard, new KeyspaceKeys(token)), keyspace)
                                    .answer(operation, now));
        } catch (KeyspaceRefusedException refused) {
            return QueryResult.refused(refused.code(), 0, refused.code().meaning());
        }
    }

    /** Whether a read of changes would find no later revision. */
    public static boolean isUnchanged(ShardSummary summary, KeyspaceReadOp operation) {
        KeyspaceRecord keyspace = summary.keyspaces().get(KeyspaceMessages.tokenOf(operation.getName()));
        return keyspace != null && keyspace.getRevision() == operation.getRevision();
    }

    private KeyspacePage.Builder answer(KeyspaceReadOp operation, long now) {
        boolean isOpen = keyspace.getState() == KeyspaceRecord.State.OPEN;
        boolean isLoading = keyspace.getState() == KeyspaceRecord.State.LOADING;
        KeyspaceRefusedException.unless(
                operation.getId() == 0 ? isOpen : operation.getId() == keyspace.getId() && (isOpen || isLoading),
                ErrorCode.KEYSPACE_NOT_FOUND);
        KeyspaceRefusedException.unless(
                !keyspace.hasMirror()
                        || !operation.getNeedsSource()
                        || operation.getId() != 0
                        || !(operation.hasRange() || operation.hasDecide()),
                ErrorCode.KEYSPACE_MIRRORED);
        long revision = operation.getRevision() == 0 && !operation.hasChanges()
                ? keyspace.getRevision()
                : operation.getRevision();
        TxnPlan.checkRevision(
                revision,
                Math.max(keyspace.getFloor(), operation.getContinued() ? 0 : keyspace.getCompacted()),
                keyspace);
        switch (operation.getQueryCase()) {
            case RANGE -> range(operation.getRange(), revision);
            case DECIDE -> decide(operation, revision);
            case CHANGES -> changes(operation.getChanges(), revision);
            case LEASE -> lease(operation.getLease(), now);
            case LEASES -> leases(operation.getLeases(), isLoading ? 0 : now);
            case DESCRIBE, LIST, QUERY_NOT_SET -> page.setLimits(keyspace.getLimits());
        }
        return page.setRevision(keyspace.getRevision()).setCompacted(keyspace.getCompacted());
    }

    /** Receives a user's key, and its record or null if it had none. Returns whether to go on. */
    private interface Visitor {
        boolean visit(byte[] key, byte @Nullable [] record);
    }

    private void scan(KeySpan span, long revision, List<KeySpan> written, Visitor visitor) {
        byte[] start = span.getStart().toByteArray();
        byte[] end = KeyspaceMessages.endOf(span);
        boolean isCurrent = revision == keyspace.getRevision();
        if (span.getEnd().isEmpty()) {
            byte[] record = view.record(InternalKey.data(start));
            if (isCurrent || (record != null && DataRecord.modRevisionOf(record) <= revision)) {
                visitor.visit(start, unlessSwept(start, record, isWritten(written, start) ? revision + 1 : revision));
                return;
            }
        }
        boolean wantsMore = true;
        if (isCurrent) {
            StoreCursor cursor =
                    view.cursor(InternalKey.data(start), end == null ? InternalKey.dataEnd() : InternalKey.data(end));
            while (wantsMore && cursor.next()) {
                bytesRead += cursor.record().length;
                byte[] key = InternalKey.userKey(cursor.key());
                wantsMore = visitor.visit(key, unlessSwept(key, cursor.record(), revision));
            }
            return;
        }
        KeysAtRevision keys = new KeysAtRevision(view, start, end, false);
        for (byte[] key = keys.peek(); wantsMore && key != null; key = keys.peek()) {
            long before = keys.bytesRead();
            long at = isWritten(written, key) ? revision + 1 : revision;
            byte[] record = unlessSwept(key, keys.take(key, at), at);
            bytesRead += keys.bytesRead() - before;
            wantsMore = visitor.visit(key, record);
        }
    }

    private byte @Nullable [] unlessSwept(byte[] key, byte @Nullable [] record, long revision) {
        return record != null && KeyspaceKeys.sweptAt(keyspace.getSweepsList(), key, record) <= revision
                ? null
                : record;
    }

    private static boolean isWritten(List<KeySpan> written, byte[] key) {
        return !written.isEmpty()
                && written.stream()
                        .anyMatch(span -> KeyspaceMessages.contains(span, UnsafeByteOperations.unsafeWrap(key)));
    }

    private void range(KeyspaceReadOp.Range range, long revision) {
        ByteString end = range.getSpan().getEnd();
        if (range.getLimit() == 0 && !end.isEmpty() && range.getWrittenCount() == 0 && keyspace.getSweepsCount() == 0) {
            Span span =
                    new Span(range.getSpan().getStart(), end.equals(KeyspaceMessages.ZERO) ? ByteString.EMPTY : end);
            CountResult.Builder counted =
                    CountQueries.withoutReading(view, span, TokenRange.fullCircle(), revision, keyspace.getRevision());
            if (counted != null) {
                page.setCount(counted.getKeys()).setNext(counted.getNextStart());
                return;
            }
        }
        scan(range.getSpan(), revision, range.getWrittenList(), (key, record) -> {
            if (visited++ == KEYS_MAX
                    || (visited > 1 && bytesRead >= HistoryQueries.READ_BYTES_MAX)
                    || pageBytes >= PAGE_BYTES
                    || (range.getLimit() != 0 && page.getCount() == range.getLimit())) {
                page.setNext(ByteString.copyFrom(key));
                return false;
            }
            if (record != null) {

                page.setCount(page.getCount() + 1);
                if (range.getLimit() != 0) {
                    add(DataRecord.parse(record).toEntry(key, !range.getKeysOnly()));
                }
            }
            return true;
        });
    }

    private void add(Entry entry) {
        page.addEntries(entry);
        pageBytes += entry.getSerializedSize();
    }

    private void decide(KeyspaceReadOp operation, long revision) {
        TxnPlan plan = new TxnPlan(
                operation.getDecide(),
                (span, visitor) -> scan(span, revision, List.of(), (key, record) -> {
                    KeyspaceRefusedException.unless(
                            ++visited <= DECIDE_PAGES * KEYS_MAX
                                    && bytesRead <= DECIDE_PAGES * HistoryQueries.READ_BYTES_MAX,
                            keyspace.getSweepsCount() > 0 ? ErrorCode.LOCKED : ErrorCode.TXN_TOO_LARGE);
                    return record == null || visitor.test(InternalKey.data(key), record);
                }),
                new TxnBudget(view.meta().level()));
        if (!operation.getContinued()) {
            plan.checkReads(keyspace);
        }
        page.addAllBranches(plan.branches()).setComparedKeys(plan.comparedKeys());
    }

    private void changes(KeyspaceReadOp.Changes changes, long after) {
        // A page that continues a revision ends with it, so that the reader need not hold more than one large revision.
        long last = Math.min(keyspace.getRevision(), after + (changes.getSkip() > 0 ? 1 : HistoryQueries.STEPS_MAX));
        page.setThrough(after);
        int steps = 0;
        for (long revision = after + 1; revision <= last && steps < KEYS_MAX && pageBytes < PAGE_BYTES; revision++) {
            // The revision at which a keyspace starts or recovers has no record.
            ChangeRecord record = Objects.requireNonNullElse(
                    HistoryQueries.changeRecord(view, revision), ChangeRecord.getDefaultInstance());
            if (record.getSwept()
                    && (revision > after + 1 || changes.getWait() || isSweeping(revision, changes.getSpan()))) {
                return;
            }
            int first = changes.getSweptFrom().isEmpty() ? Math.max(0, changes.getSkip()) : record.getItemsCount();
            for (int at = first; at < record.getItemsCount(); at++) {
                if (pageBytes >= PAGE_BYTES) {
                    page.setSkip(at);
                    return;
                }
                if (KeyspaceMessages.contains(
                        changes.getSpan(), record.getItems(at).getKey())) {
                    addChange(record.getItems(at), revision, changes.getWithFormer());
                }
            }
            if (record.getSwept()) {
                addSwept(changes, revision);
                page.setThrough(page.getNext().isEmpty() ? revision : after);
                return;
            }
            steps += record.getItemsCount();
            page.setThrough(revision);
        }
    }

    /** Whether a revision has deleted keys of the span that are not in its history yet. */
    private boolean isSweeping(long revision, KeySpan span) {
        byte[] end = KeyspaceMessages.endOf(span);
        return keyspace.getSweepsList().stream()
                .filter(sweep -> sweep.getRevision() == revision && KeyspaceMessages.overlap(sweep.getSpan(), span))
                .anyMatch(sweep -> sweep.getLease().isEmpty()
                        || view.cursor(
                                        ExpiryIndex.byLease(sweep.getLease(), InternalKey.data(span.getStart())),
                                        ExpiryIndex.byLease(
                                                sweep.getLease(),
                                                end == null ? InternalKey.dataEnd() : InternalKey.data(end)))
                                .next());
    }

    private void addSwept(KeyspaceReadOp.Changes changes, long revision) {
        ByteString start = changes.getSweptFrom().isEmpty() ? changes.getSpan().getStart() : changes.getSweptFrom();
        byte[] end = KeyspaceMessages.endOf(changes.getSpan());
        StoreCursor cursor = view.cursor(
                KeyspaceKeys.swept(revision, (start.isEmpty() ? KeyspaceMessages.ZERO : start).toByteArray()),
                end == null ? HistoryKeys.change(revision + 1) : KeyspaceKeys.swept(revision, end));
        list(
                cursor,
                swept -> InternalKey.data(KeyspaceKeys.keyIn(swept)),
                (key, replaced) -> addChange(
                        ChangeRecord.Item.newBuilder()
                                .setKey(key)
                                .setType(ChangeType.CHANGE_TYPE_DELETE)
                                .setReplacedRevision(Longs.fromByteArray(replaced))
                                .build(),
                        revision,
                        changes.getWithFormer()));
    }

    /** A record is missing only if an entry was applied meanwhile, and the query then runs again. */
    private void addChange(ChangeRecord.Item item, long revision, boolean withFormer) {
        Change found =
                Objects.requireNonNullElse(HistoryQueries.changeAt(view, item, revision), Change.getDefaultInstance());
        KeyspaceChange.Builder change = KeyspaceChange.newBuilder().setEntry(found.getEntry());
        Entry former = withFormer ? HistoryQueries.replacedBy(view, item) : null;
        if (former != null) {
            change.setFormer(former);
        }
        KeyspaceChange built = change.build();
        page.addChanges(built);
        pageBytes += built.getSerializedSize();
    }

    private void lease(KeyspaceReadOp.Lease lease, long now) {
        ByteString id = KeyspaceMessages.leaseBytes(lease.getId());
        byte[] stored = view.record(ExpiryOperations.keyOf(id));
        addLease(id, stored, now);
        LeaseRecord live = KeyspaceLeases.live(stored, keyspace.getRecoveries());
        page.setLeaseOwner(live == null ? 0 : live.getOwner());
        if (lease.hasKeysFrom() && page.getEntriesCount() > 0) {
            StoreCursor cursor = view.cursor(
                    ExpiryIndex.byLease(id, InternalKey.data(lease.getKeysFrom())),
                    ExpiryIndex.byLease(id, InternalKey.dataEnd()));
            list(cursor, KeyspaceKeys::keyIn, (key, present) -> {
                if (keyspace.getSweepsCount() == 0
                        || unlessSwept(key.toByteArray(), view.record(InternalKey.data(key)), keyspace.getRevision())
                                != null) {
                    add(Entry.newBuilder().setKey(key).build());
                }
            });
        }
    }

    private void leases(ByteString from, long now) {
        list(view.cursor(ExpiryOperations.keyOf(from)), key -> key, (id, stored) -> addLease(id, stored, now));
    }

    private void list(StoreCursor cursor, UnaryOperator<byte[]> target, BiConsumer<ByteString, byte[]> visitor) {
        for (int step = 0; cursor.next(); step++) {
            ByteString name = ByteString.copyFrom(InternalKey.userKey(target.apply(cursor.key())));
            if (step == KEYS_MAX || pageBytes >= PAGE_BYTES) {
                page.setNext(name);
                return;
            }
            visitor.accept(name, cursor.record());
        }
    }

    private void addLease(ByteString id, byte @Nullable [] stored, long now) {
        LeaseRecord lease = KeyspaceLeases.live(stored, keyspace.getRecoveries());
        if (lease != null) {
            add(KeyspaceMessages.withOwner(
                    KeyspaceMessages.leaseEntry(
                            id,
                            lease.getTtlMillis() / 1_000,
                            keyspace.hasMirror() && keyspace.getState() == KeyspaceRecord.State.OPEN
                                    ? lease.getTtlMillis()
                                    : lease.getDeadlineMillis() - now),
                    lease.getOwner()));
        }
    }
}
